"""Signs an outside client's certificate on a storage node, so the authority's key stays in the cluster."""

from __future__ import annotations

import os

from gluster_sidecar.common.kube.client import Api
from gluster_sidecar.common.tls.secrets import NodeKeys
from gluster_sidecar.contract.settings import Settings
from gluster_sidecar.contract.tools import Issued
from gluster_sidecar.errors import SidecarError


def main(name: str, days: int) -> Issued:
    try:
        keys = NodeKeys(Api.in_cluster(os.environ), Settings.from_env(os.environ), f"outside-{name}")
        pair, authorities = keys.issue(days)
    except SidecarError as error:
        return Issued(error=str(error))
    return Issued("".join(pair), authorities)
