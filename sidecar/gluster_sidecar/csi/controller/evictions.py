"""Evicts the pods that have a dead mount, of which their node's holder tells in an Event on the pod.

Either it has mounted the volume again: the new mount reaches a running container only through mount
propagation, and never through a `subPath`. Or the file or folder of a `subPath` is gone. An eviction respects
disruption budgets.
"""

from __future__ import annotations

import logging
from collections.abc import Collection
from typing import Final
from urllib.parse import quote

from gluster_sidecar.common.kube import Object
from gluster_sidecar.common.kube.client import Api
from gluster_sidecar.common.kube.event_recorder import Event, EventRecorder
from gluster_sidecar.common.kube.informer import Informer
from gluster_sidecar.common.kube.parse.claims import claims_of
from gluster_sidecar.contract import FIELD_MANAGER, REMOUNTED_REASON, SUBPATH_GONE_REASON
from gluster_sidecar.contract.pods import has_ended
from gluster_sidecar.errors import MALFORMED_OBJECT_ERRORS, ApiError

log = logging.getLogger(__name__)

EVICTED: Final = "its mount of {} has died with the node's client, so the pod is evicted"
SUBPATH_EVICTED: Final = "its subPath of {} no longer exists, so the pod is evicted"
WAITS: Final = "its mount of {} is dead, and its eviction waits for a disruption budget"
BARE: Final = (
    "its mount of {} is dead, and no controller would replace the pod: delete it and create it again"
)
_BUDGET: Final = 429

Pod = tuple[str, str, str]
"""Namespace, name and UID."""


def dead_claim(pod: Object, ours: Collection[str], remounted: str, subpath_of: str = "") -> str:
    """Returns a claim of `ours` whose mount is dead in a running container; empty if there is none.

    `remounted` and the containers' times are from the same node's clock. Raises one of
    `MALFORMED_OBJECT_ERRORS`.

    With `subpath_of`, only a subPath of that container was dead at that time.
    """
    meta, spec, status = pod["metadata"], pod["spec"], pod.get("status") or {}
    claims = {
        volume: name for volume, name in claims_of(pod).items() if f"{meta['namespace']}/{name}" in ours
    }
    states = {
        one["name"]: one["state"]
        for one in (*(status.get("initContainerStatuses") or ()), *(status.get("containerStatuses") or ()))
    }
    for container in (*(spec.get("initContainers") or ()), *spec["containers"]):
        state = states.get(container["name"], {})
        if "terminated" in state and not _restarts(container, spec, state["terminated"].get("exitCode")):
            continue
        is_older = "running" in state and state["running"]["startedAt"] <= remounted
        # A container that could start since then has a new mount of its subPath.
        if subpath_of and (container["name"] != subpath_of or ("running" in state and not is_older)):
            continue
        for mount in container.get("volumeMounts") or ():
            is_stuck = mount.get("mountPropagation", "None") == "None" and is_older and not subpath_of
            # The kubelet keeps its own mount of a subPath for the life of the pod.
            if mount["name"] in claims and (is_stuck or mount.get("subPath") or mount.get("subPathExpr")):
                return claims[mount["name"]]
    return ""


def _restarts(container: Object, spec: Object, exit_code: int | None) -> bool:
    of_pod = spec.get("restartPolicy", "Always")
    if of_pod == "Always" and container not in spec["containers"]:
        of_pod = "OnFailure"  # an init container
    policy = container.get("restartPolicy", of_pod)
    return policy in (("Always",) if exit_code == 0 else ("Always", "OnFailure"))


class Evictions:
    """One thread calls `round`."""

    def __init__(self, api: Api, outbox: EventRecorder) -> None:
        self._api, self._outbox = api, outbox
        self._seen = {_events(api, reason): set[str]() for reason in (REMOUNTED_REASON, SUBPATH_GONE_REASON)}
        self._pending: dict[tuple[Pod, str], str] = {}
        """The time of the latest Event, by pod and container. A budget may block for longer than it lives."""

    def round(self, ours: Collection[str]) -> None:
        """`ours` has the `NAMESPACE/NAME` of the driver's claims."""
        for informer, seen in self._seen.items():
            if (events := informer.known()) is None:
                continue
            for event in events:
                if event["metadata"]["name"] not in seen:
                    key = event["pod"], event["container"]
                    self._pending[key] = max(event["at"], self._pending.get(key, ""))
            self._seen[informer] = {event["metadata"]["name"] for event in events}
        for (pod, container), remounted in list(self._pending.items()):
            try:
                if not self._settle(pod, ours, remounted, container):
                    continue
            except ApiError as error:
                if error.status not in (404, 409):  # gone, or replaced under its name
                    log.warning("pod %s/%s is not evicted yet: %s", *pod[:2], error)
                    continue
            except MALFORMED_OBJECT_ERRORS as error:
                log.warning("skipping malformed pod %s/%s: %r", *pod[:2], error)
            del self._pending[pod, container]

    def _settle(self, pod: Pod, ours: Collection[str], remounted: str, container: str) -> bool:
        """Returns False while a budget refuses the eviction."""
        namespace, name, uid = pod
        found = self._api.get(path := f"/api/v1/namespaces/{namespace}/pods/{name}")
        meta = found["metadata"]
        is_over = "deletionTimestamp" in meta or has_ended(found)
        if meta["uid"] != uid or is_over or not (claim := dead_claim(found, ours, remounted, container)):
            return True
        if not any(owner.get("controller") for owner in meta.get("ownerReferences") or ()):
            self._tell(pod, "StorageMountDead", BARE.format(claim))
            return True
        eviction = {
            "apiVersion": "policy/v1",
            "kind": "Eviction",
            "metadata": {"namespace": namespace, "name": name},
            "deleteOptions": {"preconditions": {"uid": uid}},
        }
        try:
            self._api.create(f"{path}/eviction", eviction)
        except ApiError as error:
            if error.status != _BUDGET:
                raise
            self._tell(pod, "StorageMountDead", WAITS.format(claim))
            return False
        self._tell(pod, "StorageEvicted", (SUBPATH_EVICTED if container else EVICTED).format(claim))
        return True

    def _tell(self, pod: Pod, reason: str, message: str) -> None:
        self._outbox.put(Event("Pod", *pod, reason, message, warning=True))


def _events(api: Api, reason: str) -> Informer:
    query = {"fieldSelector": f"reason={reason},source={FIELD_MANAGER}"}
    return Informer(api, "/api/v1/events", query, keep=_summary)


def _summary(event: Object) -> Object:
    """The pod is in the Event's own namespace, so an Event cannot reach into another."""
    meta, about = event["metadata"], event.get("involvedObject") or {}
    name = quote(str(about.get("name") or "-"), safe="")
    pod = (meta["namespace"], name, str(about.get("uid")))
    container = str(about.get("fieldPath") or "").partition("{")[2].removesuffix("}")
    return {
        "metadata": {"name": meta["name"]},
        "pod": pod,
        "container": container,
        "at": str(event.get("lastTimestamp") or ""),
    }
