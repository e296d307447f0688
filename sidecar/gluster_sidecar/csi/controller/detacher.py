"""Takes ReadWriteOnce PVCs from nodes that are gone, and reports those that several nodes use."""

from __future__ import annotations

import logging
import time
from collections.abc import Callable, Iterable, Mapping
from typing import Final

from gluster_sidecar.common.kube import Object
from gluster_sidecar.common.kube.attachments import Attachment, Attachments
from gluster_sidecar.common.kube.client import Api
from gluster_sidecar.common.kube.informer import Informer
from gluster_sidecar.common.kube.parse.claims import claims_of
from gluster_sidecar.contract import MULTI_ATTACH_ANNOTATION
from gluster_sidecar.contract.attachments import FORGET_SECONDS, LEASE_LABEL, OUT_OF_SERVICE
from gluster_sidecar.contract.pods import is_ready
from gluster_sidecar.errors import ApiError

log = logging.getLogger(__name__)

FENCE_SECONDS: Final = 15.0
"""The storage nodes get this long to fence a Kubernetes node, in case that it is not really off."""
DETACHED: Final = "node {} is deleted or out of service, so another node may mount this PVC now"
SHARED: Final = (
    "this ReadWriteOnce PVC is mounted on {} at once, which can damage a database. A new pod waits until"
    f" one node is left, unless {MULTI_ATTACH_ANNOTATION} is true for the PVC"
)

Warn = Callable[[str, str, str], None]
"""Posts an Event: the PVC's `NAMESPACE/NAME`, the reason and the message. Raises ApiError."""


class Detacher:
    """One thread calls `round`."""

    def __init__(
        self, api: Api, namespace: str, warn: Warn, clock: Callable[[], float] = time.monotonic
    ) -> None:
        self._api, self._warn, self._clock = api, warn, clock
        self._attachments = Attachments(api, namespace)
        self._leases = self._attachments.informer(LEASE_LABEL)
        self._nodes = Informer(api, "/api/v1/nodes", {}, keep=_node)
        self._fenced_at: dict[str, float] = {}
        """Since when each fence has been in its present state, by its name."""
        self._states: dict[str, tuple[str, bool]] = {}
        """Each fence's version, and whether its node has a Node."""
        self.fenced: tuple[str, ...] = ()
        """The fenced nodes that have a Node."""
        self.multi_attached: Mapping[str, tuple[str, ...]] = {}
        """The nodes of each PVC that has several."""

    def round(self) -> None:
        """Raises ApiError."""
        leases, nodes = self._leases.known(), self._nodes.known()
        if leases is None or nodes is None:
            self._fenced_at = {}
            return
        known: list[Attachment] = [lease["attachment"] for lease in leases]
        attached, fences = ([item for item in known if item.is_fence == kind] for kind in (False, True))
        now, in_service = self._clock(), {node["name"]: node["is_in_service"] for node in nodes}
        self._time_fences(fences, in_service, now)
        for lease in known:
            try:
                self._review(lease, in_service, now)
            except ApiError as error:
                log.warning("PVC %s is not detached yet: %s", lease.claim, error)
        self.fenced = tuple(
            sorted({name for fence in fences for name in fence.node_names if name in in_service})
        )
        shared = {item.claim: tuple(sorted(item.node_names)) for item in attached if len(item.node_names) > 1}
        for claim, node_names in shared.items():
            if self.multi_attached.get(claim) != node_names:
                self._warn(claim, "StorageMultiAttached", SHARED.format(" and ".join(node_names)))
        self.multi_attached = shared

    def stop(self) -> None:
        self._leases.stop()
        self._nodes.stop()

    def _time_fences(self, fences: Iterable[Attachment], nodes: Mapping[str, bool], now: float) -> None:
        """The time starts again for a new fence of the same name, and when its Node is deleted."""
        states = {fence.name: (fence.version, fence.node_names <= nodes.keys()) for fence in fences}
        unchanged = {
            name: at for name, at in self._fenced_at.items() if states.get(name) == self._states[name]
        }
        self._fenced_at, self._states = dict.fromkeys(states, now) | unchanged, states

    def _review(self, lease: Attachment, in_service: Mapping[str, bool], now: float) -> None:
        for node_name in sorted(lease.node_names):
            if lease.is_fence:
                if node_name not in in_service and now >= self._fenced_at[lease.name] + FORGET_SECONDS:
                    self._attachments.write(lease, ())
            elif not in_service.get(node_name) and not self._has_pod(lease.claim, node_name):
                self._detach(lease, node_name, now)

    def _detach(self, attachment: Attachment, node_name: str, now: float) -> None:
        fence = attachment.fence(node_name)
        if fence.name not in self._fenced_at:
            self._attachments.write(fence, fence.node_names)
        elif now >= self._fenced_at[fence.name] + FENCE_SECONDS:
            self._attachments.write(attachment, attachment.node_names - {node_name})
            self._warn(attachment.claim, "StorageForceDetached", DETACHED.format(node_name))

    def _has_pod(self, claim: str, node_name: str) -> bool:
        """A pod that Kubernetes has not deleted would go on running when its node returns."""
        namespace, _, name = claim.partition("/")
        query = {"fieldSelector": f"spec.nodeName={node_name},status.phase!=Failed,status.phase!=Succeeded"}
        pods = self._api.get(f"/api/v1/namespaces/{namespace}/pods", query)["items"]
        return any(name in claims_of(pod).values() for pod in pods)


def _node(node: Object) -> Object:
    """As in Kubernetes, the taint alone is not enough: a kubelet that answers stops its pods itself."""
    has_taint = any(taint["key"] == OUT_OF_SERVICE for taint in node["spec"].get("taints") or ())
    return {"name": node["metadata"]["name"], "is_in_service": is_ready(node) or not has_taint}
