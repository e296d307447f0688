"""Lets deleted claims and snapshots go while the volume is down, and deletes their folders when it is
back."""

from __future__ import annotations

import logging
import time
from collections.abc import Callable, Collection, Mapping
from typing import Final

from gluster_sidecar.common.kube import Object
from gluster_sidecar.common.kube.client import Api, find
from gluster_sidecar.contract import CLAIMS_NAME, DEFERRED_ANNOTATION

from .cluster import is_deleted

log = logging.getLogger(__name__)

PATIENCE_SECONDS: Final = 30.0
_FINALIZERS: Final = (
    "external-provisioner.volume.kubernetes.io/finalizer",
    "snapshot.storage.kubernetes.io/volumesnapshotcontent-bound-protection",
)
"""Kubernetes' sidecars would lift them after the deletion."""


class DeferredDeletions:
    """One thread calls `release`, and another `replay`. Both raise ApiError."""

    def __init__(self, api: Api, namespace: str) -> None:
        self._api, self._path = api, f"/api/v1/namespaces/{namespace}/configmaps/{CLAIMS_NAME}"
        self._since: dict[str, float] = {}

    def release(self, deleted: Mapping[str, str]) -> None:
        """`deleted` has the ID of each object that waits for the volume, by its path in the API."""
        self._since = {path: self._since.get(path, time.monotonic()) for path in deleted}
        for path, since in self._since.items():
            is_due = time.monotonic() - since > PATIENCE_SECONDS
            if is_due and (item := find(self._api, path)) and is_deleted(item):
                self._release(path, item, deleted[path])

    def _release(self, path: str, item: Object, identity: str) -> None:
        meta = item["metadata"]
        version = {"resourceVersion": meta["resourceVersion"]}
        if "deletionTimestamp" not in meta:
            self._change(add={identity})
            self._api.delete(path, {"preconditions": version})
        elif set(finalizers := meta.get("finalizers") or ()).intersection(_FINALIZERS):
            if item["spec"].get("deletionPolicy") != "Retain":
                self._change(add={identity})
            kept = [name for name in finalizers if name not in _FINALIZERS]
            self._api.merge(path, {"metadata": {**version, "finalizers": kept}})
            log.warning("%s is released; its folder follows when the volume answers", identity)

    def replay(self, in_use: Collection[str], delete: Callable[[str], None]) -> None:
        for identity in sorted(self._read()[1].difference(in_use)):
            delete(identity)
            self._change(remove={identity})

    def _read(self) -> tuple[str, set[str]]:
        meta = self._api.get(self._path)["metadata"]
        return meta["resourceVersion"], set(
            (meta.get("annotations") or {}).get(DEFERRED_ANNOTATION, "").split()
        )

    def _change(self, add: Collection[str] = (), remove: Collection[str] = ()) -> None:
        version, identities = self._read()
        notes = {DEFERRED_ANNOTATION: " ".join(sorted(identities.union(add).difference(remove))) or None}
        self._api.merge(self._path, {"metadata": {"resourceVersion": version, "annotations": notes}})
