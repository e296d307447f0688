"""`python3 -m gluster_sidecar.changes ORDER TERMS`, both as JSON: the maintenance Job."""

from __future__ import annotations

import json
from pathlib import Path

from gluster_sidecar.codec import decode
from gluster_sidecar.contract.backup import MOUNT_POINT
from gluster_sidecar.csi.claims.volume import Volume
from gluster_sidecar.operations.orders import Order, Terms

from . import job
from .maintenance import Maintenance


def main(order_text: str, terms_text: str) -> int:
    order, gate = decode(Order, json.loads(order_text)), job.Gate(decode(Terms, json.loads(terms_text)))
    maintenance = Maintenance(Volume(Path(MOUNT_POINT)), order, gate, job.say)
    return job.run(getattr(maintenance, order.verb), gate.outcome)
