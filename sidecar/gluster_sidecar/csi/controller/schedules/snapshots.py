"""The VolumeSnapshots that schedules have made. Methods raise ApiError."""

from __future__ import annotations

import hashlib
from dataclasses import dataclass
from datetime import UTC, datetime
from typing import Final

from gluster_sidecar.claims.provisioner import GOES_ON
from gluster_sidecar.common.kube import Object
from gluster_sidecar.common.kube.client import Api
from gluster_sidecar.common.kube.informer import Informer
from gluster_sidecar.contract import EXPIRES_ANNOTATION, SCHEDULED_FOR_ANNOTATION, SCHEDULED_LABEL
from gluster_sidecar.contract.claims import SNAPSHOTS_API
from gluster_sidecar.csi.controller.cluster import CRD_SECONDS
from gluster_sidecar.csi.controller.wishes import Wishes

_NAMED_LENGTH: Final = 39
"""So much of the PVC's name keeps the snapshot's short enough for the value of a label."""


@dataclass(frozen=True, slots=True)
class Snapshot:
    namespace: str
    name: str
    volume: str
    """The handle of the volume that it is of. A PVC from the trash has the same, and a recreated one not."""
    taken: datetime
    """The instant that it shows; until it is ready, when it was asked for."""
    is_ready: bool = False
    failure: str = ""
    deleted: datetime | None = None
    expires: datetime | None = None
    version: str = ""

    @property
    def title(self) -> str:
        return f"{self.namespace}/{self.name}"


def name_for(claim_name: str, volume: str, time: datetime) -> str:
    """Returns the same name for a whole hour, so two leaders in turn take one snapshot.

    >>> name_for("files", "pvc-1", datetime(2027, 1, 4, 13, 59, tzinfo=UTC))[:-5]
    'auto-files-20270104-13h-'
    """
    stem = f"auto-{claim_name[:_NAMED_LENGTH].rstrip('-.')}-{time.astimezone(UTC):%Y%m%d-%H}h"
    return _signed(stem, volume)


def _signed(stem: str, volume: str) -> str:
    """A copy of a snapshot's manifest has its label, but no name that ends like this."""
    return f"{stem}-{hashlib.sha256(f'{stem} {volume}'.encode()).hexdigest()[:5]}"


class ScheduledSnapshots:
    def __init__(self, api: Api, storage_namespace: str) -> None:
        self._api, self._storage = api, storage_namespace
        query = {"labelSelector": f"{SCHEDULED_LABEL}={storage_namespace}"}
        path = f"{SNAPSHOTS_API}/volumesnapshots"
        self._informer = Informer(api, path, query, retry_seconds=CRD_SECONDS, keep=_reduced)

    def known(self) -> list[Snapshot] | None:
        """Returns None while they cannot be listed, as in a cluster without their CRDs."""
        items = self._informer.known()
        return None if items is None else [item["snapshot"] for item in items if item["snapshot"]]

    def create(self, claim: Wishes, volume: str, now: datetime) -> Snapshot:
        name = name_for(claim.name, volume, now)
        marks = {
            "labels": {SCHEDULED_LABEL: self._storage},
            "annotations": {SCHEDULED_FOR_ANNOTATION: volume},
        }
        body = {
            "apiVersion": SNAPSHOTS_API.removeprefix("/apis/"),
            "kind": "VolumeSnapshot",
            "metadata": {"name": name, **marks},
            "spec": {"source": {"persistentVolumeClaimName": claim.name}},
        }
        self._api.create(_collection(claim.namespace), body)
        return Snapshot(claim.namespace, name, volume, now)

    def delete(self, snapshot: Snapshot) -> None:
        """Fails if it has changed since it was listed, as when its owner has just removed the label."""
        self._api.delete(_path(snapshot), {"preconditions": {"resourceVersion": snapshot.version}})

    def set_expiry(self, snapshot: Snapshot, expires: datetime | None) -> None:
        """Replaces the object, which the controller may do anyway for the provisioner's finalizer."""
        item = self._api.get(_path(snapshot))
        annotations = item["metadata"].setdefault("annotations", {})
        annotations.pop(EXPIRES_ANNOTATION, None)
        if expires:
            annotations[EXPIRES_ANNOTATION] = expires.isoformat(timespec="seconds")
        self._api.replace(_path(snapshot), item)


def _collection(namespace: str) -> str:
    return f"{SNAPSHOTS_API}/namespaces/{namespace}/volumesnapshots"


def _path(snapshot: Snapshot) -> str:
    return f"{_collection(snapshot.namespace)}/{snapshot.name}"


def _reduced(item: Object) -> Object:
    metadata, status = item["metadata"], item.get("status") or {}
    name, annotations = metadata["name"], metadata.get("annotations") or {}
    volume = annotations.get(SCHEDULED_FOR_ANNOTATION, "")
    error = (status.get("error") or {}).get("message", "").rpartition("desc = ")[2].rstrip('"')
    snapshot = Snapshot(
        metadata["namespace"],
        name,
        volume,
        taken=datetime.fromisoformat(status.get("creationTime") or metadata["creationTimestamp"]),
        is_ready=bool(status.get("readyToUse")),
        failure="" if GOES_ON in error else error,  # the progress of a copy is an error too
        deleted=_time(metadata.get("deletionTimestamp", "")),
        expires=_time(annotations.get(EXPIRES_ANNOTATION, "")),
        version=metadata["resourceVersion"],
    )
    is_ours = name == _signed(name.rpartition("-")[0], volume)
    # One that was ready and is not any more neither counts nor goes: an operator may get its files back.
    is_in_doubt = status.get("creationTime") and not snapshot.is_ready
    return {"metadata": {"name": name}, "snapshot": snapshot if is_ours and not is_in_doubt else None}


def _time(text: str) -> datetime | None:
    try:
        return datetime.fromisoformat(text).astimezone(UTC)
    except (ValueError, OverflowError):
        return None
