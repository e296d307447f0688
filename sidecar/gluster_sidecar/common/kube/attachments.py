"""The Leases that list which Kubernetes nodes have mounted a ReadWriteOnce PVC.

A Lease never expires, because a silent Kubernetes node may still write. Each change is a compare-and-swap.
Kubernetes' own VolumeAttachments would bind existing PVCs too, and a CSIDriver cannot switch them on later.

A Kubernetes node that loses a PVC by force gets a second Lease, its fence. The storage nodes drop its traffic
until it has unmounted that PVC and deleted the fence.
"""

from __future__ import annotations

import hashlib
import secrets
from collections.abc import Callable, Collection
from dataclasses import dataclass, replace
from typing import Final

from gluster_sidecar.contract import DOMAIN
from gluster_sidecar.contract.attachments import CLAIM_ANNOTATION, LEASE_LABEL, LEASE_PREFIX

from . import Object
from .client import Api, find
from .informer import Informer

FENCE_LABEL: Final = f"{DOMAIN}/fence"


@dataclass(frozen=True, slots=True)
class Attachment:
    volume: str
    """The name of the PersistentVolume."""
    uid: str
    claim: str
    """`NAMESPACE/NAME`."""
    node_names: frozenset[str] = frozenset()
    version: str = ""
    """Empty while there is no Lease."""
    is_fence: bool = False

    @property
    def name(self) -> str:
        suffix = f".fence-{_digest(*self.node_names)}" if self.is_fence else ""
        return f"{LEASE_PREFIX}{self.uid}{suffix}"

    def fence(self, node_name: str) -> Attachment:
        return replace(self, node_names=frozenset([node_name]), version="", is_fence=True)


def parse(lease: Object) -> Attachment:
    metadata, holders = lease["metadata"], (lease.get("spec") or {}).get("holderIdentity") or ""
    return Attachment(
        volume=next((owner["name"] for owner in metadata.get("ownerReferences") or ()), ""),
        uid=metadata["name"].removeprefix(LEASE_PREFIX).partition(".")[0],
        claim=(metadata.get("annotations") or {}).get(CLAIM_ANNOTATION, ""),
        node_names=frozenset(filter(None, holders.split(","))),
        version=metadata["resourceVersion"],
        is_fence=FENCE_LABEL in (metadata.get("labels") or {}),
    )


def _digest(*node_names: str) -> str:
    """A Node's name may be too long for a label."""
    return hashlib.sha256(",".join(node_names).encode()).hexdigest()[:16]


def _label_of(node_name: str) -> str:
    return f"attached.{DOMAIN}/{_digest(node_name)}"


class Attachments:
    """Methods raise ApiError."""

    def __init__(self, api: Api, namespace: str) -> None:
        self._api = api
        self.path = f"/apis/coordination.k8s.io/v1/namespaces/{namespace}/leases"

    def of_volume(self, volume: Object) -> Attachment:
        metadata, claim = volume["metadata"], volume["spec"]["claimRef"]
        if lease := find(self._api, f"{self.path}/{LEASE_PREFIX}{metadata['uid']}"):
            return parse(lease)
        return Attachment(metadata["name"], metadata["uid"], f"{claim['namespace']}/{claim['name']}")

    def of_node(self, node_name: str) -> list[Attachment]:
        return [*map(parse, self._api.get(self.path, {"labelSelector": _label_of(node_name)})["items"])]

    def exists(self, attachment: Attachment) -> bool:
        return find(self._api, f"{self.path}/{attachment.name}") is not None

    def informer(self, label: str, changed: Callable[[], None] = lambda: None) -> Informer:
        """Each of its objects has the key `attachment`."""
        query = {"labelSelector": label}
        return Informer(self._api, self.path, query, changed, keep=lambda lease: {"attachment": parse(lease)})

    def write(self, before: Attachment, node_names: Collection[str]) -> None:
        """Raises Conflict if the Lease has changed since `before` was read."""
        name, marks = before.name, [*map(_label_of, node_names), *([FENCE_LABEL] if before.is_fence else [])]
        if not node_names:
            self._api.delete(f"{self.path}/{name}", {"preconditions": {"resourceVersion": before.version}})
            return
        owner = {"apiVersion": "v1", "kind": "PersistentVolume", "name": before.volume, "uid": before.uid}
        metadata = {
            "name": name,
            "resourceVersion": before.version,
            "labels": {LEASE_LABEL: secrets.token_hex(8), **dict.fromkeys(marks, "")},
            "annotations": {CLAIM_ANNOTATION: before.claim},
            "ownerReferences": [owner],
        }
        lease = {"metadata": metadata, "spec": {"holderIdentity": ",".join(sorted(node_names))}}
        if before.version:
            self._api.replace(f"{self.path}/{name}", lease)
        else:
            self._api.create(self.path, lease)
