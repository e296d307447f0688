"""What the stack declares after the answers of an API server."""

from __future__ import annotations

from pathlib import Path
from typing import Any

from gluster_stack.layout import HOSTNAME_KEY
from tests.http_api import serving
from tests.stack.kubelet import Object
from tests.stack.recording import record_main, settings


def declared(folder: Path, deployed: Object | None, machine: str = "", **config: Any) -> Object:
    """Returns the controller of node 1 after an `up` that finds `deployed`, with its pod on that machine."""
    metadata = {"creationTimestamp": "", "ownerReferences": [{"name": "gluster-1"}]}
    pod = {"metadata": metadata, "spec": {"nodeName": machine}}
    ended = {"metadata": metadata, "spec": {"nodeName": "rebooted"}, "status": {"phase": "Failed"}}
    node = {"metadata": {"name": "machine-c.internal", "labels": {HOSTNAME_KEY: "host-c"}}}
    with serving(folder) as server:
        server.routes |= {
            "/nodes": {"items": [node]},
            "/pods": {"items": [pod, ended]},
            "/replicationcontrollers": {"items": [deployed] if deployed else []},
        }
        recording = record_main(settings(**config), preview=True)
    return recording.one("kubernetes:core/v1:ReplicationController", "gluster-1").object
