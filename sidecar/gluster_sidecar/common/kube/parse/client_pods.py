"""The pods of the clients' DaemonSet. During an upgrade, a Kubernetes node has two. Pure."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable
from dataclasses import dataclass

from gluster_sidecar.common.kube import Object
from gluster_sidecar.contract.pods import conditions, has_ended, is_ready, node_name_of


@dataclass(frozen=True, slots=True)
class ClientPod:
    name: str
    uid: str
    node_name: str
    created: str
    image: str
    is_ready: bool
    """It has held the mounts of its Kubernetes node."""
    is_terminating: bool
    obstacle: str
    """Why its container does not run; empty if it does."""
    has_ended: bool = False
    is_scheduled: bool = True


def client_pod(item: Object) -> ClientPod:
    meta, spec, status = item["metadata"], item["spec"], item.get("status") or {}
    state = (status.get("containerStatuses") or [{}])[0].get("state") or {}
    cause = state.get("waiting") or state.get("terminated") or conditions(item).get("PodScheduled") or {}
    obstacle = ": ".join(filter(None, (cause.get("reason"), cause.get("message")))) or "Pending"
    return ClientPod(
        name=meta["name"],
        uid=meta.get("uid", ""),
        node_name=node_name_of(item),
        created=meta.get("creationTimestamp", ""),
        image=(spec.get("containers") or [{}])[0].get("image", ""),
        is_ready=is_ready(item),
        is_terminating="deletionTimestamp" in meta,
        obstacle="" if "running" in state else obstacle,
        has_ended=has_ended(item),
        is_scheduled=bool(spec.get("nodeName")),
    )


def successors(pods: Iterable[ClientPod]) -> list[ClientPod]:
    """Returns the pods that wait to take over from an older one, by Kubernetes node."""
    by_node = defaultdict[str, list[ClientPod]](list)
    for pod in sorted(pods, key=lambda pod: (pod.node_name, pod.created, not pod.is_ready)):
        if not pod.has_ended:
            by_node[pod.node_name].append(pod)
    newest = (rivals[-1] for rivals in by_node.values() if len(rivals) > 1)
    return [pod for pod in newest if not pod.is_ready and not pod.is_terminating]
