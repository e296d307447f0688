"""Pods and Events as Kubernetes 1.34 writes them, as far as the product reads them."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

IMAGE = "example.invalid/nope:1"
Object = dict[str, Any]


def pod(
    owner: str,
    *containers: Object,
    kind: str = "ReplicationController",
    machine: str = "kn1",
    ready: bool = False,
    unscheduled: str = "",
) -> Object:
    """Returns a pod that `owner` controls. It runs on `machine` unless `unscheduled` gives a reason."""
    name = f"{owner}-x7k2p"
    conditions: list[Object] = [{"type": "Ready", "status": str(ready)}]
    scheduled: Object = {"type": "PodScheduled", "status": "True"}
    if unscheduled:
        scheduled |= {"status": "False", "reason": "Unschedulable", "message": unscheduled}
    return {
        "metadata": {
            "name": name,
            "namespace": "storage",
            "uid": f"uid of {name} on {machine}",
            "ownerReferences": [{"kind": kind, "name": owner, "controller": True}],
        },
        "spec": {} if unscheduled else {"nodeName": machine},
        "status": {
            "phase": "Pending" if unscheduled else "Running",
            "conditions": [*conditions, scheduled],
            **({"containerStatuses": list(containers)} if containers else {}),
        },
    }


def container(
    state: Object,
    *,
    ready: bool = False,
    restarts: int = 0,
    last: Object | None = None,
    name: str = "glusterd",
) -> Object:
    return {
        "name": name,
        "image": IMAGE,
        "ready": ready,
        "restartCount": restarts,
        "state": state,
        "lastState": last or {},
    }


def waits(reason: str, message: str | None = None) -> Object:
    return {"waiting": {"reason": reason, **({"message": message} if message else {})}}


RUNS: Object = {"running": {"startedAt": "2026-01-01T00:00:00Z"}}


def event(about: Mapping[str, Any], reason: str, message: str, minute: int = 0) -> Object:
    """Returns a Warning Event. `about` is an object or a reference to one."""
    meta = about.get("metadata", about)
    reference = {key: meta[key] for key in ("kind", "name", "uid") if key in meta}
    return {
        "metadata": {"namespace": "storage", "name": f"{reference.get('name')}.{minute}"},
        "involvedObject": reference,
        "type": "Warning",
        "reason": reason,
        "message": message,
        "lastTimestamp": f"2026-01-01T00:{minute:02}:00Z",
    }


def ready(*owners: str) -> Sequence[Object]:
    return [pod(owner, container(RUNS, ready=True), ready=True) for owner in owners]
