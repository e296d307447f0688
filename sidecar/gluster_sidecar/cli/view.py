"""The answer of `status`, as values. `export` documents the names that programs see. Pure."""

from __future__ import annotations

from dataclasses import dataclass
from datetime import datetime
from enum import StrEnum


class Level(StrEnum):
    """How the cluster is as a whole, the best first."""

    HEALTHY = "healthy"
    """Every copy is known to be in sync, and nothing is under way."""
    WORKING = "working"
    """The same, and data is being moved or a change is being carried out."""
    DEGRADED = "degraded"
    """All data is available; some of it has fewer copies in sync than it should. It heals by itself."""
    UNKNOWN = "unknown"
    """Something that must be known for any of the others is not."""
    OPERATOR = "needs-operator"
    """Something does not get better by itself."""
    OUTAGE = "outage"
    """Some files cannot be used now."""


EXIT = {Level.HEALTHY: 0, Level.WORKING: 1, Level.DEGRADED: 1}
"""Exit codes; of all others it is 2."""


class CopyState(StrEnum):
    IN_SYNC = "in-sync"
    CATCHING_UP = "catching-up"
    """It serves, and lacks entries that the others have."""
    DOWN = "down"
    LOST = "lost"
    """Its disk was lost: it is to be filled from the others."""
    UNKNOWN = "unknown"


@dataclass(frozen=True, slots=True)
class Room:
    """Of bytes or inodes, as the volume has them: each set counts once, by its fullest disk."""

    used: int
    free: int

    @property
    def percent(self) -> int:
        """Used, rounded up: what is not empty is not 0 %.

        >>> Room(1, 999).percent, Room(0, 0).percent
        (1, 0)
        """
        total = self.used + self.free
        return -(-100 * self.used // total) if total else 0


@dataclass(frozen=True, slots=True)
class Copy:
    """One brick of a replica set."""

    node: int | None
    """None: the brick is on a host that is not ours."""
    machine: str
    zone: str
    """Empty if not known; so is `machine`."""
    brick: str
    state: CopyState
    entries: int | None
    """How many it lacks; None if not known."""
    why: str
    """Empty for one that is in sync."""
    machine_answers: bool = True
    """Kubernetes hears of its machine, as far as it is known."""
    pod: str = ""
    """Empty while there is none."""
    arbiter: bool = False
    """It keeps names and attributes, no content."""
    fewer_an_hour: int | None = None
    """About how many entries fewer it lacks after an hour; None if they do not get fewer, or not known."""
    seconds_left: int | None = None
    """About how long it takes at that pace until it is in sync."""
    room: Room | None = None
    """Of its disk, in bytes; None if not known."""
    pending: int | None = None
    """Entries on it that another copy of its set lacks; None if not known."""


@dataclass(frozen=True, slots=True)
class Set:
    """A replica set: its files are in it and in no other."""

    number: int
    copies: tuple[Copy, ...]
    started: bool
    """The volume is."""

    @property
    def available(self) -> bool | None:
        """Whether its files can be read and written; None if not known."""
        up = sum(copy.state in (CopyState.IN_SYNC, CopyState.CATCHING_UP) for copy in self.copies)
        perhaps = up + sum(copy.state is CopyState.UNKNOWN for copy in self.copies)
        if not self.started or perhaps < self.needed:
            return False
        return True if up >= self.needed else None

    @property
    def in_sync(self) -> tuple[Copy, ...]:
        return tuple(copy for copy in self.copies if copy.state is CopyState.IN_SYNC)

    @property
    def pending(self) -> int | None:
        """Entries that wait to be healed; None if not known. All copies that serve know of them, so the
        largest number counts."""
        known = [
            copy.pending for copy in self.copies if copy.state in (CopyState.IN_SYNC, CopyState.CATCHING_UP)
        ]
        return None if None in known else max((count for count in known if count is not None), default=None)

    @property
    def is_whole(self) -> bool:
        return len(self.in_sync) == len(self.copies)

    @property
    def needed(self) -> int:
        """Copies that must be up for its files to be read and written: one of two, else a majority."""
        return len(self.copies) // 2 + 1 if len(self.copies) > 2 else 1

    @property
    def critical(self) -> tuple[Copy, ...]:
        """Copies in sync of which none may fail now."""
        return self.in_sync if not self.is_whole and len(self.in_sync) <= self.needed else ()


@dataclass(frozen=True, slots=True)
class Idle:
    """A node without a brick of the volume."""

    node: int
    machine: str
    zone: str
    state: str
    why: str
    pod: str = ""


@dataclass(frozen=True, slots=True)
class Forecast:
    """When the volume is full, if it goes on filling as it did."""

    seconds: int
    """From now, about."""
    hours: int
    """For how many it was observed."""


@dataclass(frozen=True, slots=True)
class Progress:
    """How far a rebalance or a removal is, estimated from the use of the disks."""

    percent: int
    bytes_left: int
    seconds_left: int | None
    """None until the leader has seen the rest shrink."""


@dataclass(frozen=True, slots=True)
class ClientMachine:
    machine: str
    pods: int


@dataclass(frozen=True, slots=True)
class Clients:
    """The machines whose pods use the volume, the busiest first."""

    machines: tuple[ClientMachine, ...] = ()
    unknown: str = ""
    """Why the list may be incomplete. This says nothing about the health of the storage."""


@dataclass(frozen=True, slots=True)
class Volume:
    name: str
    replica: int
    arbiter: bool
    room: Room | None
    inodes: Room | None
    """None: not known of every set."""
    tasks: tuple[str, ...]
    """What moves data now: `rebalance`, `removal`."""
    full: Forecast | None = None
    """None also if that is too far away to be told from what was observed."""
    progress: Progress | None = None
    """None if no data moves, or if the amount is not known."""


@dataclass(frozen=True, slots=True)
class Leader:
    """The sidecar that may change the cluster."""

    node: int | None
    pod: str
    machine: str
    renewed_seconds: int | None
    """Since it renewed its lease, by the clock of this machine; None if it never did."""
    doing: str
    """What it does or waits for."""
    next: int | None = None
    """The node that would lead if this one failed; None if there is none."""


@dataclass(frozen=True, slots=True)
class Happened:
    """An Event of Kubernetes."""

    at: datetime | None
    about: str
    message: str
    warning: bool


@dataclass(frozen=True, slots=True)
class View:
    """Everything that `status` says."""

    at: datetime
    namespace: str
    level: Level
    summary: str
    """What it means for data."""
    advice: tuple[str, ...]
    """What to do, one thing each; empty if nothing."""
    volume: Volume | None = None
    sets: tuple[Set, ...] = ()
    idle: tuple[Idle, ...] = ()
    leader: Leader | None = None
    waits: str = ""
    """What of the plan does not hold yet."""
    events: tuple[Happened, ...] = ()
    """The newest last."""
    unknown: tuple[str, ...] = ()
    """What could not be read, and what was set aside because it makes no sense."""
    clients: Clients | None = None
    """None if they were not read."""
