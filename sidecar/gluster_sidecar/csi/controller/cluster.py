"""The objects of Kubernetes that the controller follows, reduced to what it needs."""

from __future__ import annotations

from collections.abc import Collection, Iterable
from dataclasses import dataclass, replace
from datetime import datetime
from typing import Final

from gluster_sidecar.common.kube import Object
from gluster_sidecar.common.kube.client import Api, find
from gluster_sidecar.common.kube.informer import Informer
from gluster_sidecar.common.kube.parse.claims import marks
from gluster_sidecar.contract import (
    MULTI_ATTACH_ANNOTATION,
    READERS_ANNOTATION,
    RESTORING_ANNOTATION,
    USAGE_ANNOTATION,
    WITHDRAWN_ANNOTATION,
    WRITERS_ANNOTATION,
    driver_name,
)
from gluster_sidecar.contract.claims import OWNER_ATTRIBUTE, READ_ONLY_ATTRIBUTE, SNAPSHOTS_API, volume_name
from gluster_sidecar.contract.pvc_metadata import Metadata, lasting
from gluster_sidecar.contract.refusal import Code, Refusal
from gluster_sidecar.csi import shares
from gluster_sidecar.errors import ApiError

from .wishes import Wishes

_VOLUMES: Final = "/api/v1/persistentvolumes"
_CLAIMS: Final = "/api/v1/persistentvolumeclaims"
_CONTENTS: Final = f"{SNAPSHOTS_API}/volumesnapshotcontents"
CRD_SECONDS: Final = 20.0
"""How often a cluster without the snapshot controller's CRDs is asked again."""


@dataclass(frozen=True, slots=True)
class User:
    """A PersistentVolume or a VolumeSnapshotContent of this driver."""

    title: str
    """`NAMESPACE/NAME` of its claim or VolumeSnapshot, or its own name without one."""
    is_provisioned: bool
    """False for a static claim."""
    owner: str = ""
    """The ID of the claim whose files it borrows."""


@dataclass(frozen=True, slots=True)
class BoundClaim:
    title: str
    uid: str
    created: datetime
    usage: str = ""
    """Its `USAGE_ANNOTATION`."""
    is_withdrawn: bool = False


class Cluster:
    """Methods return None for what is not known now."""

    def __init__(self, api: Api, namespace: str) -> None:
        self._api, self._driver = api, driver_name(namespace)
        self._volumes = Informer(api, _VOLUMES, {}, keep=self._volume)
        self._contents = Informer(api, _CONTENTS, {}, retry_seconds=CRD_SECONDS, keep=self._content)
        self._claims = Informer(api, _CLAIMS, {}, keep=self._claim)
        self._leaving: dict[str, Object] = {}
        """The PVCs that are being deleted, by their volumes' names. They can be gone before the next task."""

    def volumes(self) -> dict[str, User] | None:
        """By volume handle."""
        return _users(self._volumes)

    def snapshots(self) -> dict[str, User] | None:
        """By snapshot handle."""
        return _users(self._contents)

    def marks(self) -> dict[str, str]:
        """Returns the known marks of this driver's PVCs, by their titles."""
        ours = {user.title for user in (self.volumes() or {}).values()}
        marked = (pair for claim in self._claims.known() or () for pair in claim["marks"].items())
        return {title: mark for title, mark in sorted(marked) if title in ours}

    def marks_by_handle(self) -> dict[str, tuple[BoundClaim, str]]:
        """Has each volume whose PVC is known, with an empty text if that is not marked."""
        return {
            handle: (claim["bound"], claim["marks"].get(claim["title"], ""))
            for handle, claim in self._bound().items()
        }

    def mark(self, claim: BoundClaim, text: str) -> None:
        """Raises ApiError, also if another PVC has its name now."""
        namespace, name = claim.title.split("/")
        change = {"metadata": {"uid": claim.uid, "annotations": {RESTORING_ANNOTATION: text}}}
        self._api.merge(f"/api/v1/namespaces/{namespace}/persistentvolumeclaims/{name}", change)

    def metadata_by_handle(self) -> dict[str, tuple[str, Metadata]]:
        """Has the title of each volume's PVC, and its labels and annotations."""
        return {handle: (claim["title"], claim["lasting"]) for handle, claim in self._bound().items()}

    def claims_by_handle(self) -> dict[str, BoundClaim]:
        withdrawn = {volume["handle"] for volume in self._volumes.known() or () if volume["withdrawn"]}
        return {
            handle: replace(claim["bound"], is_withdrawn=handle in withdrawn)
            for handle, claim in self._bound().items()
        }

    def wishes(self) -> dict[str, Wishes] | None:
        """Of the bound PVCs, by volume handle."""
        volumes, claims = self._volumes.known(), self._claims.known()
        if volumes is None or claims is None:
            return None
        return {handle: claim["wishes"] for handle, claim in _paired(volumes, claims).items()}

    def needed_snapshots(self) -> set[str] | None:
        claims = self._claims.known()
        return None if claims is None else {claim["wishes"].needed_snapshot for claim in claims}

    def pending(self) -> set[str] | None:
        """Returns the names by which Kubernetes may ask for the volumes of PVCs that have none."""
        if (known := self._claims.known()) is None:
            return None
        return {volume_name(claim["bound"].uid) for claim in known if not claim["volume"]}

    def _bound(self) -> dict[str, Object]:
        return _paired(self._volumes.known() or (), self._claims.known() or ())

    def deleted(self) -> dict[str, str]:
        """Returns the handles of the objects that `is_deleted`, by their paths in the API."""
        return {
            f"{path}/{item['metadata']['name']}": item["handle"]
            for path, informer in ((_VOLUMES, self._volumes), (_CONTENTS, self._contents))
            for item in informer.known() or ()
            if item["handle"] and item["is_deleted"]
        }

    def allow_several_nodes(self, handles: Collection[str]) -> None:
        """Annotates these volumes, if they say nothing about it: 0.4.0 left the class parameter `multiAttach`
        out of the attributes, which cannot change. Raises ApiError."""
        for volume in self._volumes.known() or ():
            if volume["handle"] in handles and not volume["says_multi_attach"]:
                change = {"metadata": {"annotations": {MULTI_ATTACH_ANNOTATION: "true"}}}
                self._api.merge(f"{_VOLUMES}/{volume['metadata']['name']}", change)

    def note_withdrawals(self) -> None:
        """Keeps each borrower's volume annotated with what its owner's PVC says. Raises ApiError."""
        if (volumes := self._volumes.known()) is None:
            return
        leaving = self._leaving.copy()
        owners = leaving | self._bound()
        for volume in volumes:
            if volume["handle"] and (owner := owners.get(volume["owner"])):
                namespace, to_write = volume["title"].partition("/")[0], not volume["is_read_only"]
                why = shares.withdrawal(owner["title"], owner["lists"], namespace, to_write=to_write)
                if why != volume["withdrawn"]:
                    change = {"metadata": {"annotations": {WITHDRAWN_ANNOTATION: why or None}}}
                    self._api.merge(f"{_VOLUMES}/{volume['metadata']['name']}", change)
        for name, claim in leaving.items():
            if self._leaving[name] is claim:
                del self._leaving[name]

    def has_snapshots_api(self) -> bool:
        """Raises ApiError."""
        return find(self._api, SNAPSHOTS_API) is not None

    def is_ephemeral(self, title: str) -> bool:
        """Whether the claim is a pod's own. Raises Refusal."""
        owners = self._current_metadata(title).get("ownerReferences") or ()
        # A StatefulSet makes a pod the owner too, but names its claims the other way round.
        return any(owner["kind"] == "Pod" and f"/{owner['name']}-" in title for owner in owners)

    def is_wanted(self, title: str, name: str) -> bool:
        """Whether the PVC for which Kubernetes has asked by `name` still exists. Raises Refusal."""
        metadata = self._current_metadata(title)
        return bool(metadata) and volume_name(metadata["uid"]) == name

    def _current_metadata(self, title: str) -> Object:
        try:
            return self.claim_metadata(title)
        except ApiError as error:
            raise Refusal(Code.UNAVAILABLE, f"PVC {title} cannot be read: {error}") from error

    def claim_metadata(self, title: str) -> Object:
        """Empty if there is no such claim. Raises ApiError."""
        namespace, _, name = title.partition("/")
        claim = (
            find(self._api, f"/api/v1/namespaces/{namespace}/persistentvolumeclaims/{name}") if name else None
        )
        return dict(claim["metadata"]) if claim else {}

    def offer_snapshots(self, storage_class: str) -> None:
        """Creates a VolumeSnapshotClass of the same name. The stack cannot, because the CRDs may come later.
        It goes with the driver. Raises ApiError."""
        path = f"{SNAPSHOTS_API}/volumesnapshotclasses"
        found = self._api.get(path)["items"]
        if any(item["metadata"]["name"] == storage_class for item in found):
            return
        owner = self._api.get(f"/apis/storage.k8s.io/v1/csidrivers/{self._driver}")
        reference = {key: owner[key] for key in ("apiVersion", "kind")} | {
            key: owner["metadata"][key] for key in ("name", "uid")
        }
        # A default applies to one driver, and a second one would make snapshots without a class fail.
        is_first = not any(item["driver"] == self._driver for item in found)
        marks = {"snapshot.storage.kubernetes.io/is-default-class": "true"} if is_first else {}
        body = {
            "apiVersion": SNAPSHOTS_API.removeprefix("/apis/"),
            "kind": "VolumeSnapshotClass",
            "metadata": {"name": storage_class, "annotations": marks, "ownerReferences": [reference]},
            "driver": self._driver,
            "deletionPolicy": "Delete",
        }
        self._api.create(path, body)

    def _volume(self, item: Object) -> Object:
        csi = item["spec"].get("csi") or {}
        handle = csi.get("volumeHandle", "") if csi.get("driver") == self._driver else ""
        attributes, annotations = csi.get("volumeAttributes") or {}, item["metadata"].get("annotations") or {}
        return _reduced(item, handle, item["spec"].get("claimRef")) | {
            "owner": attributes.get(OWNER_ATTRIBUTE, ""),
            "is_read_only": READ_ONLY_ATTRIBUTE in attributes,
            "withdrawn": annotations.get(WITHDRAWN_ANNOTATION, ""),
            "says_multi_attach": MULTI_ATTACH_ANNOTATION in attributes | annotations,
        }

    def _claim(self, item: Object) -> Object:
        claim = _claim(item)
        # Anybody can name a volume in a PVC that stays pending.
        if "deletionTimestamp" in item["metadata"] and (item.get("status") or {}).get("phase") == "Bound":
            self._leaving[claim["volume"]] = claim
        return claim

    def _content(self, item: Object) -> Object:
        handle = (item.get("status") or {}).get("snapshotHandle") or item["spec"]["source"].get(
            "snapshotHandle"
        )
        ours = item["spec"]["driver"] == self._driver
        return _reduced(item, handle if ours else "", item["spec"].get("volumeSnapshotRef"))


def is_deleted(item: Object) -> bool:
    """Whether a PersistentVolume or a VolumeSnapshotContent waits only for its driver."""
    annotations = item["metadata"].get("annotations") or {}
    if "snapshot.storage.kubernetes.io/volumesnapshot-being-deleted" in annotations:
        return "deletionTimestamp" in item["metadata"]
    return (
        "pv.kubernetes.io/provisioned-by" in annotations
        and item["spec"].get("persistentVolumeReclaimPolicy") == "Delete"
        and (item.get("status") or {}).get("phase") == "Released"
    )


def _paired(volumes: Iterable[Object], claims: Iterable[Object]) -> dict[str, Object]:
    """Returns the PVC of each of this driver's volumes, by its handle."""
    bound = {(claim["title"], claim["volume"]): claim for claim in claims}
    return {
        volume["handle"]: bound[key]
        for volume in volumes
        if volume["handle"] and (key := (volume["title"], volume["metadata"]["name"])) in bound
    }


def _reduced(item: Object, handle: str | None, owner: Object | None) -> Object:
    name = item["metadata"]["name"]
    title = f"{owner.get('namespace')}/{owner.get('name')}" if owner else name
    return {"metadata": {"name": name}, "handle": handle, "title": title, "is_deleted": is_deleted(item)}


def _users(mirror: Informer) -> dict[str, User] | None:
    if (found := mirror.known()) is None:
        return None
    provisioned = ("pvc-", "snapshot-")
    return {
        one["handle"]: User(
            one["title"],
            one["handle"].startswith(provisioned) and "/" not in one["handle"],
            one.get("owner", ""),
        )
        for one in found
        if one["handle"]
    }


def _claim(item: Object) -> Object:
    annotations = item["metadata"].get("annotations") or {}
    title = "{namespace}/{name}".format_map(item["metadata"])
    created = datetime.fromisoformat(item["metadata"]["creationTimestamp"])
    return {
        "metadata": {"name": item["metadata"]["name"]},
        "title": title,
        "bound": BoundClaim(title, item["metadata"]["uid"], created, annotations.get(USAGE_ANNOTATION, "")),
        "volume": item["spec"].get("volumeName"),
        "lists": {key: annotations.get(key, "") for key in (READERS_ANNOTATION, WRITERS_ANNOTATION)},
        "marks": marks([item]),
        "lasting": lasting(item["metadata"]),
        "wishes": Wishes.of(item),
    }
