"""Provisioned claims: their place in the volume, their parameters, and the controller's report. Pure."""

from __future__ import annotations

import hashlib
import re
from collections.abc import Collection, Mapping
from dataclasses import dataclass, field
from datetime import datetime
from enum import StrEnum
from typing import Final

from .amounts import about, count
from .attachments import parse_switch
from .objects import DOMAIN
from .pvc_metadata import Metadata
from .refusal import invalid
from .snapshot_schedule import SnapshotSchedule

FOLDER: Final = ".gluster-claims"
"""The folder in the volume's root that has a folder for each claim and snapshot. Static claims do not show
it (sidecar/glusterfs/patches/fuse-claim-limits.patch)."""
DATA: Final = "data"
"""The part of a claim's folder that its pods see."""
READ_ONLY_ATTRIBUTE: Final = f"{DOMAIN}/read-only"
"""On a PersistentVolume that shows a snapshot itself, or borrows files only to read them."""
OWNER_ATTRIBUTE: Final = f"{DOMAIN}/owner"
"""On one that borrows the files of another PVC: the ID of that PVC."""
MODES_ATTRIBUTE: Final = f"{DOMAIN}/access-modes"
"""On one with several access modes, because the kubelet passes on only the first."""

VIEW_PREFIX: Final = "pvc-view-"
CLIENT_SUFFIX: Final = "-claims"
"""Ends the name of a client's own mount if that shows `FOLDER`."""

CONTAINER: Final = "controller"
COMMAND: Final = ("python3", "-m", "gluster_sidecar.csi.controller")
OPERATOR_COMMAND: Final = ("python3", "-m", "gluster_sidecar.csi.controller.operator")
MOUNT_POINT: Final = "/claims"
SOCKETS: Final = "/csi"
"""The folder that the containers of the controller's pod share."""
CSI_SOCKET: Final = f"{SOCKETS}/csi.sock"
REPORT_KEY: Final = "report"
SNAPSHOTS_API: Final = "/apis/snapshot.storage.k8s.io/v1"

_MOST_ID: Final = 2**31 - 1
_MOST_HOLD: Final = 600


class OnDelete(StrEnum):
    TRASH = "trash"
    REMOVE = "remove"


class Placement(StrEnum):
    HOME = "home"
    SPREAD = "spread"


@dataclass(frozen=True, slots=True)
class Parameters:
    """The parameters of a StorageClass or a VolumeSnapshotClass."""

    owner: int = 0
    group: int = 0
    mode: int = 0o777
    """Lets any user write, as in an emptyDir. Only the pods of the claim can reach the folder."""
    on_delete: OnDelete = OnDelete.TRASH
    hold_seconds: int = 10
    """How long a snapshot or a clone may hold the writers of its source."""
    multi_attach: bool = False
    """Whether several Kubernetes nodes may mount a ReadWriteOnce claim at once."""
    snapshots: str = ""
    """The `SnapshotSchedule` of a claim that has no annotation for it."""
    placement: Placement = Placement.HOME
    """A record also says SPREAD if the claim is too large for a home."""


def parameters(given: Mapping[str, str]) -> Parameters:
    """Raises Refusal that names the key, its value and what is allowed.

    >>> given = {"Owner": " 1000", "mode": "2770", "on-delete": "Remove", "multiAttach": "Yes"}
    >>> parameters(given) == Parameters(1000, mode=0o2770, on_delete=OnDelete.REMOVE, multi_attach=True)
    True
    """
    found = {"owner": 0, "group": 0, "mode": Parameters().mode, "holdseconds": Parameters().hold_seconds}
    on_delete, multi_attach = Parameters().on_delete, Parameters().multi_attach
    snapshots = ""
    placement = Parameters().placement
    for key, value in given.items():
        name, text = re.sub("[-_]", "", key.lower()), value.strip().lower()
        if "/" in key:  # Kubernetes' own
            continue
        if name in ("owner", "group"):
            found[name] = _number(key, value, 0, _MOST_ID, "a numeric ID, such as 1000")
        elif name == "holdseconds":
            found[name] = _number(key, value, 2, _MOST_HOLD, f"a number of seconds from 2 to {_MOST_HOLD}")
        elif name == "mode" and re.fullmatch("(0o?)?[0-7]{3,4}", text):
            found[name] = int(text, 8)
        elif name == "mode":
            raise invalid(f"parameters: {key}={value!r} must be an octal mode, such as 0770")
        elif name == "ondelete" and text in set(OnDelete):
            on_delete = OnDelete(text)
        elif name == "ondelete":
            raise invalid(
                f"parameters: {key}={value!r} must be trash or remove; to keep the files for good, give the"
                " class `reclaimPolicy: Retain`"
            )
        elif name == "multiattach":
            multi_attach = parse_switch(f"parameters: {key}", value)
        elif name == "snapshots":
            snapshots = str(SnapshotSchedule.parse(f"parameters: {key}", value))
        elif name == "placement" and text in set(Placement):
            placement = Placement(text)
        elif name == "placement":
            raise invalid(f"parameters: {key}={value!r} must be home or spread")
        else:
            known = "owner, group, mode, onDelete, holdSeconds, multiAttach, snapshots, placement"
            raise invalid(f"parameters: {key}={value!r} is not known; known are {known}")
    return Parameters(
        found["owner"],
        found["group"],
        found["mode"],
        on_delete,
        found["holdseconds"],
        multi_attach,
        snapshots,
        placement,
    )


def _number(key: str, value: str, least: int, most: int, what: str) -> int:
    if not re.fullmatch("[0-9]{1,10}", value.strip()) or not least <= int(value) <= most:
        raise invalid(f"parameters: {key}={value!r} must be {what}")
    return int(value)


def directory(identity: str) -> str:
    """Returns the attribute `directory` of the PersistentVolume that shows this folder's files."""
    return f"{FOLDER}/{identity}/{DATA}"


def volume_name(claim_uid: str) -> str:
    """Returns the name by which Kubernetes asks for a PVC's volume."""
    return f"pvc-{claim_uid}"


def view_name(identity: str, title: str) -> str:
    """Names the view that the PVC `title` has of set-aside files. The view's ID begins with that name."""
    return VIEW_PREFIX + hashlib.sha256(f"{identity} {title}".encode()).hexdigest()[:16]


def is_provisioned(folder: str) -> bool:
    """Whether a path in the volume belongs to a provisioned claim or a snapshot."""
    return folder.strip("/").startswith(f"{FOLDER}/")


def folder_id(path: str) -> str:
    """Returns the ID of the claim or snapshot that has this path of the volume; empty for a static claim.

    >>> folder_id("/.gluster-claims/pvc-1/data/a"), folder_id("teams/a")
    ('pvc-1', '')
    """
    return path.strip("/").split("/")[1] if is_provisioned(path) else ""


def has_files_on(home: int | None, sets: Collection[int]) -> bool:
    """Whether a claim with that home, or a spread one, may have files on any of these replica sets."""
    return home in sets if home else bool(sets)


class State(StrEnum):
    CREATING = "creating"
    """Kubernetes does not have it yet."""
    READY = "ready"
    TRASHED = "trashed"
    REMOVING = "removing"
    ORPHAN = "orphan"
    """Only in the report: ready, but no object of Kubernetes refers to it."""
    DAMAGED = "damaged"
    """Only in the report: a folder without a usable record, or a PersistentVolume without a folder."""


@dataclass(frozen=True, slots=True)
class SetAside:
    """Says where set-aside files have come from."""

    purpose: str
    """Such as `revert to monday`."""
    folder: str
    """The PVC's, in the volume."""
    former_mark: str = ""
    """The mark that the PVC had before, and gets again if the change is undone."""
    is_finished: bool = False
    is_damaged: bool = False
    """Whether a lost replica set may have taken some of the files or the journal, so it cannot be undone."""


@dataclass(frozen=True, slots=True)
class Removed:
    """How far the removal of a claim or a snapshot is."""

    files: int = 0
    total: int | None = None
    """None until the files are counted."""
    seconds_left: int | None = None
    obstacle: str = ""
    """Why it does not go on."""

    def __str__(self) -> str:
        """
        >>> str(Removed(20, 100, 70)), str(Removed(1))
        ('20 of 100 files removed, about 1 minute left', '1 file removed, total unknown')
        """
        if self.total is None and not self.files:
            return self.obstacle or "its files are being counted"
        if self.total is None:
            done = f"{count(self.files, 'file', 'files')} removed, total unknown"
        else:
            done = f"{self.files} of {count(self.total, 'file', 'files')} removed"
        left = "" if self.seconds_left is None else f"{about(self.seconds_left)} left"
        return ", ".join(filter(None, (done, self.obstacle or left)))


@dataclass(frozen=True, slots=True)
class Entry:
    """A claim, a snapshot or set-aside files in the report."""

    id: str
    state: State
    title: str = ""
    """`NAMESPACE/NAME` of the claim or the VolumeSnapshot; empty if not known."""
    size: int = 0
    used: int | None = None
    """For a snapshot, what it adds to the earlier ones."""
    is_snapshot: bool = False
    source: str = ""
    """The ID that it was made from."""
    note: str = ""
    """The progress of a copy, the end of its time in the trash, or what is wrong."""
    aside: SetAside | None = None
    created: datetime | None = None
    """When the files were set aside, or a PVC in the trash was created; None for other entries."""
    owner: str = ""
    """The ID of the PVC whose files it borrows. `size` and `used` are that PVC's."""
    is_read_only: bool = False
    """Set only for a borrower."""
    is_released: bool = False
    """Whether its PVC is deleted, and it is kept for its borrowers. Another PVC may have its title now."""
    removed: Removed | None = None
    """Set while it is being removed."""
    is_view: bool = False
    """Whether it shows files that belong to another entry."""
    home: int | None = None
    """The number of the replica set that has all its files; None if they are spread, or if not known."""

    @property
    def is_full(self) -> bool:
        """Whether it is a PVC whose writes are refused, or are about to be.

        >>> [Entry("pvc-1", State.READY, size=1000, used=used).is_full for used in (None, 900, 995)]
        [False, False, True]
        """
        is_claim = self.state is State.READY and not (self.is_snapshot or self.is_released)
        return is_claim and 100 * (self.used or 0) >= 99 * self.size > 0


@dataclass(frozen=True, slots=True)
class Unmeasured:
    """How many entries each sum lacks, because their usage is not known."""

    used: int = 0
    trashed: int = 0
    set_aside: int = 0


@dataclass(frozen=True, slots=True)
class Report:
    """What the controller publishes for `kubectl gluster` and the page."""

    at: datetime
    promised: int
    """The sizes of the claims, and the usage of the snapshots."""
    used: int
    trashed: int
    allowed: int | None = None
    """The most that may be promised; None without a bound."""
    entries: tuple[Entry, ...] = ()
    omitted: int = 0
    """How many more entries there are. A ConfigMap holds only a megabyte."""
    multi_attached: Mapping[str, tuple[str, ...]] = field(default_factory=dict, hash=False)
    """The ReadWriteOnce claims that several Kubernetes nodes have mounted, with these Kubernetes nodes."""
    fenced: tuple[str, ...] = ()
    """The Kubernetes nodes that have lost such a claim, and have not unmounted it yet."""
    set_aside: tuple[Entry, ...] = ()
    """Newest first. They are not among `entries`."""
    set_aside_omitted: int = 0
    set_aside_bytes: int = 0
    marks: Mapping[str, str] = field(default_factory=dict, hash=False)
    """The PVCs that are half changed or damaged, with their `RESTORING_ANNOTATION`."""
    purgeable: int = 0
    """The part of `trashed` that is purged early if writes need its space."""
    unmeasured: Unmeasured = field(default_factory=Unmeasured)
    refusals: Mapping[str, str] = field(default_factory=dict, hash=False)
    """The last answer for each PVC that waits, by its `volume_name`."""
    down_sets: frozenset[int] = frozenset()
    """The numbers of the replica sets that are down."""

    @property
    def homes(self) -> dict[str, int]:
        """By ID."""
        return {entry.id: entry.home for entry in self.entries if entry.home}


@dataclass(frozen=True, slots=True)
class Restored:
    """What a PersistentVolume for a restored folder needs."""

    size: int
    storage_class: str
    attributes: Mapping[str, str]
    modes: tuple[str, ...]
    options: tuple[str, ...] = ()
    id: str = ""
    """The volume handle."""
    mark: str = ""
    """For the PVC, if the folder is half changed, or has lost files with a replica set."""
    metadata: Metadata = field(default_factory=Metadata)
