"""The record in the folder of a claim or a snapshot.

Its state is the end of its name. So one rename changes the state, also on a full volume, and fails if another
has changed it first. GlusterFS places all names of the form `.record.X` on the same set.
"""

from __future__ import annotations

import hashlib
import json
import os
import re
from dataclasses import dataclass, field, replace
from datetime import UTC, datetime
from enum import StrEnum
from pathlib import Path
from typing import Final

from gluster_sidecar.codec import decode, encode
from gluster_sidecar.common.system.atomic import atomic_write
from gluster_sidecar.contract.changes import ASIDE_PREFIX, SetAside
from gluster_sidecar.contract.claims import DATA, Parameters, State
from gluster_sidecar.contract.pvc_metadata import Metadata
from gluster_sidecar.errors import SidecarError

from .tree import GONE

ID: Final = re.compile(r"(pvc|snapshot)-[-a-z0-9]{1,80}")
_NAME: Final = re.compile(r"\.record\.(creating|ready|trashed|removing)(?:-([0-9]{1,11}))?")
BACKUP_PREFIX: Final = "gluster-backup-"
LEAST_SIZE: Final = 1 << 30
"""For a folder that no PVC has requested. A PVC that shows its files needs a size."""
_DRAFT: Final = ".record.draft"


class Damaged(SidecarError):
    """A folder has files of a claim, but no usable record. Nothing in it is removed."""


class Lending(StrEnum):
    """The name of an empty file beside the record of a claim that others have borrowed. A rename changes it
    also on a full volume."""

    LENT = ".record.lent"
    RELEASED = ".record.released"
    """Kubernetes has deleted the claim. It stays READY, with its quota, until its last borrower has gone."""


@dataclass(frozen=True, slots=True)
class Record:
    name: str
    """The name by which Kubernetes has asked for it."""
    size: int
    """The limit in bytes. A snapshot has that of its source."""
    created: datetime
    """For a copy, the instant that it shows."""
    title: str = ""
    is_snapshot: bool = False
    parameters: Parameters = field(default_factory=Parameters)
    modes: tuple[str, ...] = ()
    """The access modes and, below, the mount options: a restore declares them again."""
    options: tuple[str, ...] = ()
    source: str = ""
    """The ID that it was made from."""
    origin: str = ""
    """The ID of the folder that has the source's files."""
    is_view: bool = False
    """Whether it shows the files of the snapshot, set-aside entry or claim `origin`, and has none of its own.
    A borrower has no field beyond this."""
    copied: int = 0
    """The usage of the copy when it was made."""
    generation: int = 0
    """Of a snapshot: one more than that of the snapshot to which it has linked its unchanged files."""
    shares: tuple[tuple[str, int], ...] = ()
    """Earlier snapshots, the latest first, and how much of `copied` takes no room while each is ready."""
    id: str = ""
    """The name of the folder. This and the next two fields are not in the file."""
    state: State = State.CREATING
    trashed: datetime | None = None
    aside: SetAside | None = None
    """Set if it has what a command took out of the PVC `title`. It is READY, and `copied` is its usage."""
    metadata: Metadata = field(default_factory=Metadata)
    """That of its PVC, for a restore."""
    lending: Lending | None = None
    """Not in the file."""

    @property
    def file_name(self) -> str:
        when = f"-{self.trashed.timestamp():.0f}" if self.state is State.TRASHED and self.trashed else ""
        return f".record.{self.state}{when}"

    @property
    def shown(self) -> str:
        """The ID of the folder with the files that its pods see."""
        return self.origin if self.is_view else self.id

    @property
    def lender(self) -> str:
        """The ID of the claim whose files it borrows; empty for none."""
        is_of_claim = self.origin.startswith("pvc-") and not self.origin.startswith(ASIDE_PREFIX)
        return self.needs if self.is_view and is_of_claim else ""

    @property
    def is_read_only(self) -> bool:
        return self.is_view and not (self.lender and "ReadWriteMany" in self.modes)

    @property
    def is_released(self) -> bool:
        return self.state is State.READY and self.lending is Lending.RELEASED

    @property
    def is_for_backup(self) -> bool:
        """Such a snapshot goes to the trash, and the next one of its claim starts from it."""
        return self.is_snapshot and self.title.partition("/")[2].startswith(BACKUP_PREFIX)

    @property
    def promised(self) -> int:
        """If it shared no files: see `Store.promised`."""
        if self.is_view or self.aside or self.state not in (State.CREATING, State.READY):
            return 0
        return self.copied if self.is_snapshot else self.size

    @property
    def needs(self) -> str:
        """The ID of another folder that must stay for this one; empty for none."""
        return (
            self.origin
            if self.state is State.CREATING or (self.is_view and self.state is State.READY)
            else ""
        )


def id_for(name: str, *, is_snapshot: bool) -> str:
    """Keeps the names that Kubernetes generates, so that a folder is called like its PersistentVolume.

    >>> id_for("pvc-0a-1b", is_snapshot=False), id_for("../x", is_snapshot=True)[:13]
    ('pvc-0a-1b', 'snapshot-d6b9')
    """
    prefix = "snapshot-" if is_snapshot else "pvc-"
    if name.startswith(prefix) and ID.fullmatch(f"{name}-9999"):
        return name
    return prefix + hashlib.sha256(name.encode()).hexdigest()[:32]


def read(folder: Path) -> Record | None:
    """Returns None if there is no folder, or nothing in it yet. Raises Damaged."""
    try:
        names = os.listdir(folder)
    except FileNotFoundError:
        return None
    found = [match for match in map(_NAME.fullmatch, names) if match]
    if not found and DATA not in names:
        return None
    if len(found) != 1:
        raise Damaged(f"folder {folder.name} has {len(found)} records instead of one")
    try:
        record = decode(Record, json.loads((folder / found[0][0]).read_bytes()))
    except ValueError as error:
        raise Damaged(f"the record of folder {folder.name} cannot be read: {error}") from error
    trashed = datetime.fromtimestamp(int(found[0][2]), UTC) if found[0][2] else None
    lending = next((each for each in Lending if each in names), None)
    return replace(record, id=folder.name, state=State(found[0][1]), trashed=trashed, lending=lending)


def is_ready(folder: Path) -> bool:
    """Opens the record, because a listing or a `stat` may come from the cache of this client."""
    try:
        (folder / f".record.{State.READY}").read_bytes()
    except OSError as error:
        if error.errno not in GONE:
            raise
        return False
    return True


def write(folder: Path, record: Record) -> None:
    """Creates the record, or replaces the one of the same state."""
    with atomic_write(folder / record.file_name, draft=folder / _DRAFT, fsync=True) as stream:
        stored = replace(record, id="", state=State.CREATING, trashed=None, lending=None)
        json.dump(encode(stored), stream, indent=1)
    sync(folder)


def change_state(folder: Path, before: Record, after: Record) -> None:
    (folder / before.file_name).rename(folder / after.file_name)
    sync(folder)


def change_lending(folder: Path, before: Lending | None, after: Lending) -> None:
    if before is None:
        (folder / after).touch(0o600)
    else:
        (folder / before).rename(folder / after)
    sync(folder)


def sync(folder: Path) -> None:
    handle = os.open(folder, os.O_RDONLY | os.O_DIRECTORY)
    try:
        os.fsync(handle)
    finally:
        os.close(handle)
