"""The recovery of lost replica sets, which `kubectl gluster recover` records for all other parts. Pure."""

from __future__ import annotations

import json
from collections.abc import Mapping
from dataclasses import dataclass, field
from datetime import datetime
from enum import StrEnum
from typing import Final

from gluster_sidecar.codec import decode, encode
from gluster_sidecar.contract.claims import Entry, Parameters

LOST_BRICK_OPTION: Final = "user.lost-brick"
"""Names the brick that glusterd replaces without another copy (sidecar/glusterfs/patches/lost-sets.patch)."""


class Phase(StrEnum):
    BRICKS = "bricks"
    """The sets get empty bricks, and then their folders. No pod has the volume."""
    FILES = "files"
    """Only the Job that restores the files has it."""
    DONE = "done"


@dataclass(frozen=True, slots=True)
class Recovery:
    since: datetime
    phase: Phase
    bricks: frozenset[str] = frozenset()
    """Those that the operator has given up."""
    sets: tuple[int, ...] = ()
    """Their sets' numbers; none if no node knew the volume."""
    earlier: frozenset[str] = frozenset()
    """The bricks of former recoveries. Their disks may still return."""
    rolled_back: tuple[str, ...] = ()
    """The claims that go back to their backups as a whole."""
    mixed: tuple[str, ...] = ()
    """Those that keep files which are newer than their backups."""
    restores: bool = True
    foreign_backups: bool = False
    """Whether a PVC without a backup by this storage gets another storage's."""
    owes_files: bool = False
    """Whether it has replaced a recovery that had yet to restore, so that it cannot be called off."""
    term: int = 0
    """Higher for each Job that goes on with it."""

    @property
    def mark(self) -> str:
        """For the PVCs that still lack files afterwards."""
        return f"recovery of {self.since:%Y-%m-%d}"

    @property
    def is_running(self) -> bool:
        return self.phase is not Phase.DONE

    def text(self) -> str:
        return json.dumps(encode(self))


def parse_recovery(text: str | None) -> Recovery | None:
    """Raises ValueError."""
    return decode(Recovery, json.loads(text)) if text else None


def command(namespace: str) -> str:
    return f"kubectl gluster recover -n {namespace}"


class Verb(StrEnum):
    """What the program `gluster_sidecar.recovery` does on a node."""

    SURVEY = "survey"
    FOLDERS = "folders"
    CLAIMS = "claims"
    FINISH = "finish"


FROM_STDIN: Final = "-"
BUSY: Final = "an earlier run of the recovery still works on this node"


@dataclass(frozen=True, slots=True)
class DeclaredClaim:
    """What Kubernetes knows of a claim."""

    title: str
    folder: str
    """In the volume."""
    id: str = ""
    """Empty for a static claim."""
    size: int = 0
    modes: tuple[str, ...] = ()
    options: tuple[str, ...] = ()
    parameters: Parameters = field(default_factory=Parameters)
    backed_up: float = 0.0
    """The earliest instant that its backup may show, in seconds since the epoch."""
    borrowers: tuple[DeclaredClaim, ...] = ()
    """The claims that show its files. If its own PVC is deleted, `title` is that of one of them."""


@dataclass(frozen=True, slots=True)
class Reported:
    """The controller's last report, by ID. It may be stale."""

    at: datetime
    entries: Mapping[str, Entry] = field(default_factory=dict)
    deleted: Mapping[str, datetime] = field(default_factory=dict)
    """When those in the trash got there."""


@dataclass(frozen=True, slots=True)
class Request:
    claims: tuple[DeclaredClaim, ...] = ()
    """For FINISH, only those that are restored."""
    term: int = 0
    """That of the recovery."""
    reported: Reported | None = None
    since: datetime | None = None
    """When the recovery began; None until it restores files."""
    mark: str = ""
    spared: frozenset[str] = frozenset()
    """The IDs of the folders that have lost nothing, and are left alone."""


@dataclass(frozen=True, slots=True)
class Survivors:
    """What is left of a claim."""

    files: int = 0
    changed: float = 0.0
    """The time of the latest change, in seconds since the epoch."""
    bytes: int = 0
    newer_files: int = 0
    """Those that have changed since the backup."""
    newer_bytes: int = 0


@dataclass(frozen=True, slots=True)
class Answer:
    error: str = ""
    survivors: Mapping[str, Survivors] = field(default_factory=dict)
    """By title."""
    later_term: int = 0
    """Unless 0, nothing was done, because the volume has seen this term."""
    spared: frozenset[str] = frozenset()
    """The IDs of the folders whose home is this replica set."""
