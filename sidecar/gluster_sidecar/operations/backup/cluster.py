"""What the jobs ask Kubernetes: the claims, and whether the volume can be trusted. Raises ApiError."""

from __future__ import annotations

import time
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from typing import Final

from gluster_sidecar.common.formats.recovery import Recovery, parse_recovery
from gluster_sidecar.common.kube import Object
from gluster_sidecar.common.kube.access import InPod
from gluster_sidecar.common.kube.client import Api, find
from gluster_sidecar.common.kube.informer import PAGE
from gluster_sidecar.common.kube.paging import list_pages
from gluster_sidecar.common.kube.parse.claims import Claim, claims
from gluster_sidecar.common.model import TaskState
from gluster_sidecar.contract import (
    BACKUP_ANNOTATION,
    CHANGED_BY_ANNOTATION,
    PLAN_NAME,
    RECOVERY_ANNOTATION,
    RESTORING_ANNOTATION,
    STATUS_NAME,
    volume_attributes,
)
from gluster_sidecar.contract.changes import overlap
from gluster_sidecar.contract.claims import OWNER_ATTRIBUTE, READ_ONLY_ATTRIBUTE, directory, is_provisioned
from gluster_sidecar.contract.pvc_metadata import lasting
from gluster_sidecar.errors import ApiError
from gluster_sidecar.status.objects import Objects
from gluster_sidecar.status.overview import status
from gluster_sidecar.status.reader import Reader
from gluster_sidecar.status.snapshot import picture

from .catalog import Description
from .restic import Failed, Unusable

SETTLE_SECONDS: Final = 20
"""The leader's view of the copies may be a few cycles behind."""


@dataclass(frozen=True, slots=True)
class LiveClaim:
    description: Description
    uid: str
    folder: str
    """In the volume."""
    wish: str = ""
    """What its annotation or label asks of backups."""
    restoring: str = ""
    """Its mark, if it is half changed or damaged: the ID of a backup, or what else has not finished."""
    other_volume: str = ""
    """Set if it shows a GlusterFS volume that the stack has not made."""
    is_view: bool = False
    """Whether it shows a snapshot, whose files must not change."""
    changed_by: str = ""
    """The last Job that may have changed its files."""
    owner_id: str = ""
    """The ID of the PVC whose files it borrows; empty for none."""
    owner: str = ""
    """That PVC's title; empty if it is deleted."""
    is_read_only: bool = False
    """Set only for a borrower."""
    is_shared: bool = False
    """Whether it is a borrower, or has one."""
    request: str = ""
    """What the PVC asks for. A borrower's volume is as large as its owner's."""

    @property
    def title(self) -> str:
        return self.description.title

    @property
    def may_change_files(self) -> bool:
        """A PVC that only reads its owner's files cannot mark them as damaged."""
        return not (self.is_read_only and self.owner)

    def overlaps(self, other: LiveClaim) -> bool:
        return self.other_volume == other.other_volume and overlap(self.folder, other.folder)


class Cluster:
    def __init__(self, api: Api, namespace: str, volume: str) -> None:
        self._api, self._namespace, self._volume = api, namespace, volume
        self._core = f"/api/v1/namespaces/{namespace}"
        self._reader = Reader(InPod(namespace, api))
        self._has_doubted = False

    def identity(self) -> str:
        """Differs for each storage cluster, also for one that replaces another under the same names."""
        return str(self._status_metadata()["uid"])

    def recovery(self) -> Recovery | None:
        """Returns the last recovery, as it is recorded now. Raises Failed if the record is malformed."""
        annotations = self._status_metadata().get("annotations") or {}
        try:
            return parse_recovery(annotations.get(RECOVERY_ANNOTATION))
        except ValueError as error:
            raise Failed(
                f"the annotation {RECOVERY_ANNOTATION} of ConfigMap {STATUS_NAME} is malformed ({error}): see"
                " `kubectl gluster status`"
            ) from error

    def _status_metadata(self) -> Object:
        query = {"fieldSelector": f"metadata.name={STATUS_NAME}"}
        for item in self._api.get(f"{self._core}/configmaps", query)["items"]:
            return dict(item["metadata"])
        raise ApiError(f"ConfigMap {STATUS_NAME} is missing: run `pulumi up`")

    def claims(self) -> list[LiveClaim]:
        """Returns those that are bound, by title."""
        volumes = {
            item["metadata"]["name"]: item["spec"]
            for item in self._all("/api/v1/persistentvolumes")
            if claims([item], self._namespace)
        }
        bound = [
            self._claim(item, volumes[item["spec"]["volumeName"]])
            for item in self._all("/api/v1/persistentvolumeclaims")
            if item["spec"].get("volumeName") in volumes and item["status"].get("phase") == "Bound"
        ]
        return _with_shares(bound)

    def exists(self, claim: LiveClaim) -> bool:
        return self._metadata(claim) is not None

    def _metadata(self, claim: LiveClaim) -> Object | None:
        found = find(self._api, _path(claim))
        return found["metadata"] if found and found["metadata"]["uid"] == claim.uid else None

    def overlapping(self, claim: LiveClaim) -> list[LiveClaim]:
        """Returns the PVC and those that share files with it, with the marks that they have now."""
        if claim.description.static is not None or claim.is_shared:
            return [other for other in self.claims() if claim.overlaps(other) and other.may_change_files]
        if not (found := self._metadata(claim)):
            return []
        annotations = found.get("annotations") or {}
        mark, job = (annotations.get(key, "") for key in (RESTORING_ANNOTATION, CHANGED_BY_ANNOTATION))
        return [replace(claim, restoring=mark, changed_by=job)]

    def mark(self, claim: LiveClaim, text: str, job: str) -> None:
        """Records that the Job changes the PVC. An empty text removes the mark. Raises Failed if the PVC has
        been deleted, even if another has its name now, or if a later Job has marked it."""
        change = {"annotations": {RESTORING_ANNOTATION: text or None, CHANGED_BY_ANNOTATION: job}}
        while found := self._metadata(claim):
            if (found.get("annotations") or {}).get(CHANGED_BY_ANNOTATION, "") not in (claim.changed_by, job):
                raise Failed(f"another command has changed {claim.title} meanwhile")
            try:
                version = {"resourceVersion": found["resourceVersion"]}
                self._api.merge(_path(claim), {"metadata": version | change})
                return
            except ApiError as error:
                if error.status not in (404, 409):
                    raise
        raise Failed(f"PVC {claim.title} has been deleted meanwhile")

    def require_no_loss(self) -> None:
        """A backup of what is left would bury the good ones, and the retention would remove them. Raises
        Unusable."""
        if (view := status(self._reader.read())).lost:
            raise Unusable(f"no backup is made or removed now. {view.summary} {view.advice[0]}")

    def doubt(self, claim: LiveClaim) -> str:
        """Says why the volume may show less than all of the claim's files as they are; empty otherwise."""
        end = time.monotonic() + (0 if self._has_doubted else SETTLE_SECONDS)
        while True:
            doubts = self._doubts()
            found = next((why for number, why in doubts if self._has_files_on(claim, number)), "")
            if not found or time.monotonic() >= end:
                self._has_doubted = bool(found or (doubts and self._has_doubted))
                return found
            time.sleep(2)

    def _doubts(self) -> list[tuple[int, str]]:
        """Each has the number of its replica set, or 0 for all."""
        view = status(self._reader.read())
        if view.lost or not view.sets:
            return [(0, f"the state of the volume is not known ({view.summary})")]
        doubts = []
        for one in view.sets:
            if not (one.available and any(not copy.arbiter for copy in one.in_sync)):
                state = "is down" if one.available is False else "has no copy that is known to be in sync"
                doubts.append(
                    (one.number, f"replica set {one.number} {state}, so its files are missing or old")
                )
        return doubts

    def _has_files_on(self, claim: LiveClaim, number: int) -> bool:
        (placed,) = self._reader.with_homes([Claim("", "", claim.folder)])
        return not number or placed.has_files_on({number})

    def placement(self) -> object:
        return placement(self._reader.read())

    def _all(self, path: str) -> Iterator[Object]:
        for page in list_pages(self._api.get, path, PAGE):
            yield from page["items"]

    def _claim(self, item: Object, volume: Object) -> LiveClaim:
        meta, attributes = item["metadata"], volume["csi"].get("volumeAttributes") or {}
        labels, annotations = meta.get("labels") or {}, meta.get("annotations") or {}
        folder = attributes.get(volume_attributes.DIRECTORY, "").strip("/")
        is_static = not is_provisioned(folder)
        description = Description(
            title=f"{meta['namespace']}/{meta['name']}",
            size=volume["capacity"]["storage"],
            storage_class=item["spec"].get("storageClassName") or "",
            modes=tuple(item["spec"]["accessModes"]),
            labels=labels,
            annotations=dict(lasting(meta).annotations),
            static=folder if is_static else None,
            options=tuple(volume.get("mountOptions") or ()) if is_static else (),
        )
        shown = attributes.get(volume_attributes.VOLUME) or self._volume
        owner_id = attributes.get(OWNER_ATTRIBUTE, "")
        return LiveClaim(
            description,
            meta["uid"],
            folder,
            wish=annotations.get(BACKUP_ANNOTATION) or labels.get(BACKUP_ANNOTATION) or "",
            restoring=annotations.get(RESTORING_ANNOTATION, ""),
            other_volume="" if shown == self._volume else shown,
            is_view=READ_ONLY_ATTRIBUTE in attributes and not owner_id,
            changed_by=annotations.get(CHANGED_BY_ANNOTATION, ""),
            owner_id=owner_id,
            is_read_only=READ_ONLY_ATTRIBUTE in attributes and bool(owner_id),
            request=((item["spec"].get("resources") or {}).get("requests") or {}).get("storage", ""),
        )


def _with_shares(bound: Sequence[LiveClaim]) -> list[LiveClaim]:
    """Sets `owner` and `is_shared`, and sorts by title."""
    borrowed = {directory(claim.owner_id) for claim in bound if claim.owner_id}
    owners = {claim.folder: claim.title for claim in bound if not (claim.owner_id or claim.is_view)}
    return [
        replace(claim, is_shared=True, owner=owners.get(claim.folder, "") if claim.owner_id else "")
        if claim.folder in borrowed and not claim.is_view
        else claim
        for claim in sorted(bound, key=lambda claim: claim.title)
    ]


def placement(objects: Objects) -> object:
    """Returns a value that changes whenever files have moved between replica sets; None while they may."""
    cluster = picture(objects).cluster
    volume = cluster.volume
    if volume is None or volume.removal or volume.brick_ids != cluster.notes.balanced:
        return None
    if volume.rebalance and volume.rebalance.state is TaskState.RUNNING:
        return None
    # A shrink that is taken back ends with the same bricks, but has rewritten the plan.
    plans = (item["metadata"] for item in objects.maps if item["metadata"]["name"] == PLAN_NAME)
    return volume.brick_ids, [plan.get("resourceVersion") for plan in plans]


def _path(claim: LiveClaim) -> str:
    namespace, name = claim.title.split("/")
    return f"/api/v1/namespaces/{namespace}/persistentvolumeclaims/{name}"
