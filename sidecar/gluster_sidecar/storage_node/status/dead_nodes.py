"""What to do about storage nodes whose Kubernetes nodes do not answer. Pure."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from datetime import datetime, timedelta
from typing import Final

from gluster_sidecar.common.kube import Object
from gluster_sidecar.contract import NODE_LABEL
from gluster_sidecar.contract.attachments import OUT_OF_SERVICE
from gluster_sidecar.contract.pods import is_unreachable
from gluster_sidecar.errors import MALFORMED_OBJECT_ERRORS

from .objects import Objects

LEAVES_WITHIN: Final = timedelta(minutes=2)
"""The leader ends an evicted pod within seconds, if it may."""
DISK_FOLLOWS_WITHIN: Final = timedelta(minutes=10)
"""Kubernetes detaches the disk after six minutes, unless the cluster has switched that off."""


def take_out_of_service(node_name: str) -> str:
    return f"kubectl taint node {node_name} {OUT_OF_SERVICE}=nodeshutdown:NoExecute"


def dead_node_troubles(objects: Objects) -> Iterator[str]:
    """Yields a line for each storage pod that will not move without an operator."""
    try:
        dead = [node for node in objects.kube_nodes if is_unreachable(node)]
        for pod in objects.pods if dead else ():
            yield from _trouble(pod, dead, objects.at)
    except MALFORMED_OBJECT_ERRORS:
        return  # `snapshot` names the object


def _trouble(pod: Object, dead: Sequence[Object], now: datetime) -> Iterator[str]:
    meta, node_name = pod["metadata"], pod["spec"].get("nodeName")
    who = f"Storage node {meta['labels'][NODE_LABEL]}"
    if node_name in (node["metadata"]["name"] for node in dead):
        if now - datetime.fromisoformat(meta.get("deletionTimestamp", now.isoformat())) > LEAVES_WITHIN:
            yield (
                f"{who} cannot leave node {node_name} by itself. Bring that node back, or make sure that it"
                f" is off and run: {take_out_of_service(node_name)}. If the disk was local to it, see"
                " docs/how-to/replace-disk.md"
            )
    elif _waits_for_disk(pod, now):
        holders = [node["metadata"]["name"] for node in dead if node["status"].get("volumesAttached")]
        for holder in holders[:3]:
            yield (
                f"{who} may be waiting for its disk on node {holder}. Make sure that this node is off, and"
                f" run: {take_out_of_service(holder)}"
            )


def _waits_for_disk(pod: Object, now: datetime) -> bool:
    status = pod["status"]
    return (
        status["phase"] == "Pending"
        and "startTime" in status
        and now - datetime.fromisoformat(status["startTime"]) > DISK_FOLLOWS_WITHIN
    )
