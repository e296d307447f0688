"""Serves the holder's counters, because the holder is on the node's network and listens on no port."""

from __future__ import annotations

import json
from http import HTTPStatus
from pathlib import Path
from typing import Final

from gluster_sidecar.common.formats import traffic
from gluster_sidecar.contract import CLIENT
from gluster_sidecar.contract.refusal import Refusal
from gluster_sidecar.csi import rpc

ANSWER_SECONDS: Final = 2.0
"""Less than the controller waits."""


def answer(holder: Path) -> tuple[int, str]:
    """Returns a `Reading` as JSON, or why there is none."""
    try:
        return HTTPStatus.OK, json.dumps(rpc.call(holder, traffic.METHOD, rpc.HOLDER, ANSWER_SECONDS))
    except Refusal:
        return HTTPStatus.SERVICE_UNAVAILABLE, f"the {CLIENT} pod does not answer\n"
