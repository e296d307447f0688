"""Any pod's place and requests, and the room that is left on a Kubernetes node. Pure."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable
from datetime import datetime, timedelta
from decimal import Decimal

from gluster_sidecar.common.kube import Object
from gluster_sidecar.common.model.workloads import Resources, WorkloadPod
from gluster_sidecar.contract.pods import has_ended, node_name_of
from gluster_sidecar.contract.quantity import quantity


def workload_pod(item: Object) -> WorkloadPod:
    meta, labels = item["metadata"], item["metadata"].get("labels") or {}
    status = item.get("status") or {}
    conditions = {c["type"]: c for c in status.get("conditions") or ()}
    deadline, grace = meta.get("deletionTimestamp"), meta.get("deletionGracePeriodSeconds", 0)
    return WorkloadPod(
        name=meta["name"],
        uid=meta.get("uid", ""),
        workload=labels.get("name", ""),
        owner_kind=(meta.get("ownerReferences") or [{}])[0].get("kind", ""),
        node_name=node_name_of(item),
        requests=requests(item),
        created=datetime.fromisoformat(meta["creationTimestamp"]),
        deleted=datetime.fromisoformat(deadline) - timedelta(seconds=grace) if deadline else None,
        is_scheduled=bool(item["spec"].get("nodeName")),
        is_unschedulable=conditions.get("PodScheduled", {}).get("status") == "False",
        is_running=any("running" in c.get("state", ()) for c in status.get("containerStatuses", ())),
        is_ready=(conditions.get("ContainersReady") or conditions.get("Ready", {})).get("status") == "True",
        has_ended=has_ended(item),
    )


def room(kube_node: Object, pods: Iterable[Object]) -> Resources:
    """Returns what these pods leave of a Node's allocatable resources."""
    taken = _sum(*(requests(pod) for pod in pods if not has_ended(pod)))
    allocatable = _amounts(kube_node["status"].get("allocatable"))
    return {name: amount - taken.get(name, 0) for name, amount in allocatable.items()}


def requests(pod: Object) -> Resources:
    """Returns what the scheduler and the kubelet reserve for a pod."""
    spec, status = pod["spec"], pod.get("status") or {}
    states = (*status.get("containerStatuses", ()), *status.get("initContainerStatuses", ()))
    granted = {state["name"]: _requested(state) for state in states}

    def of_container(container: Object) -> Resources:
        # The two differ while a container is resized.
        return _max(_requested(container), granted.get(container["name"], {}))

    sidecars, peak = _sum(), _sum()
    for container in spec.get("initContainers", ()):
        starting = _sum(sidecars, of_container(container))
        peak = _max(peak, starting)
        if container.get("restartPolicy") == "Always":
            sidecars = starting
    running = _sum(sidecars, *map(of_container, spec.get("containers", ())))
    return _sum(_max(peak, running, _requested(spec)), _amounts(spec.get("overhead")), {"pods": Decimal(1)})


def _requested(owner: Object) -> Resources:
    return _amounts((owner.get("resources") or {}).get("requests"))


def _amounts(texts: Object | None) -> Resources:
    return {name: quantity(text) or Decimal(0) for name, text in (texts or {}).items()}


def _sum(*parts: Resources) -> Resources:
    total = defaultdict[str, Decimal](Decimal)
    for part in parts:
        for name, amount in part.items():
            total[name] += amount
    return dict(total)


def _max(*parts: Resources) -> Resources:
    names = {name for part in parts for name in part}
    return {name: max(part[name] for part in parts if name in part) for name in names}
