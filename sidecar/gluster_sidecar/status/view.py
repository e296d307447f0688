"""The result of `status`, as values. `json_output` documents the names that programs see. Pure."""

from __future__ import annotations

from dataclasses import dataclass, field
from datetime import datetime
from enum import StrEnum

from gluster_sidecar.contract import CLIENT
from gluster_sidecar.contract.claims import Removed
from gluster_sidecar.contract.jobs import JobTrouble
from gluster_sidecar.contract.witnesses import is_witness
from gluster_sidecar.storage_node.report.backups import Backups
from gluster_sidecar.storage_node.report.refill import Files
from gluster_sidecar.storage_node.report.replicas import SERVES, CopyState, is_available


class Level(StrEnum):
    """The overall health of the cluster, from best to worst."""

    HEALTHY = "healthy"
    """Every copy is known to be in sync, and nothing is under way."""
    WORKING = "working"
    """Every copy is in sync, and data is being moved or a change is being applied."""
    DEGRADED = "degraded"
    """All data is available; some of it has fewer copies in sync than it should. It heals by itself."""
    UNKNOWN = "unknown"
    """Information that is needed to choose another level is missing."""
    OPERATOR = "needs-operator"
    """A problem will not resolve without an operator."""
    OUTAGE = "outage"
    """Some files cannot be used now."""


EXIT = {Level.HEALTHY: 0, Level.WORKING: 1, Level.DEGRADED: 1}
"""The exit code of each level. All other levels exit with 2."""


@dataclass(frozen=True, slots=True)
class Room:
    """Used and free bytes or inodes. For the volume, each set counts once, by its fullest disk."""

    used: int
    free: int

    @property
    def percent(self) -> int:
        """The percentage used, rounded up so that only an empty disk shows 0 %.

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
    node_name: str = field(metadata={"stored": "machine"})
    zone: str
    """Empty if not known; so is `node_name`."""
    brick: str
    state: CopyState
    entries: int | None
    """The number of entries that the copy lacks; None if not known."""
    why: str
    """Why the copy is not in sync; empty if it is."""
    node_answers: bool = field(default=True, metadata={"stored": "machine_answers"})
    """False if Kubernetes reports that the Kubernetes node is not Ready."""
    pod: str = ""
    """Empty while the node has no pod."""
    arbiter: bool = False
    """An arbiter stores names and attributes, but no contents."""
    fewer_an_hour: int | None = None
    """The estimated decrease of `entries` per hour; None if it is unknown or there is no decrease."""
    seconds_left: int | None = None
    """The estimated time until the copy is in sync, at that rate or at that of `files`."""
    room: Room | None = None
    """The disk usage in bytes; None if not known."""
    pending: int | None = None
    """The number of entries on this copy that another copy of the set lacks; None if not known."""
    files: Files | None = None
    """How far a copy is that catches up; None for other copies, and if not known."""
    files_an_hour: int | None = None
    """The estimated decrease of the missing files per hour; None if it is unknown or there is no decrease."""
    damaged: int = 0
    """The number of files on this copy that fail their checksums."""

    @property
    def lacks_files(self) -> bool:
        """Whether `files` says more than `entries`. The two counts are seconds apart, so a small difference
        that does not shrink may come from an application."""
        files = self.files
        return bool(files and files.left and (self.files_an_hour or 100 * files.left > files.total))


@dataclass(frozen=True, slots=True)
class Set:
    """A replica set. Each file is stored in exactly one set."""

    number: int
    copies: tuple[Copy, ...]
    started: bool
    """Whether the volume is started."""
    needed: int
    """The number of copies that must be up for reads and writes."""

    @property
    def available(self) -> bool | None:
        """Whether its files can be read and written; None if not known."""
        return self.started and is_available([copy.state for copy in self.copies], self.needed)

    @property
    def in_sync(self) -> tuple[Copy, ...]:
        return tuple(copy for copy in self.copies if copy.state is CopyState.IN_SYNC)

    @property
    def pending(self) -> int | None:
        """The number of entries that await healing; None if not known. Every running copy counts the same
        entries, so this takes the maximum."""
        known = [copy.pending for copy in self.copies if copy.state in SERVES]
        return None if None in known else max((count for count in known if count is not None), default=None)

    @property
    def is_in_sync(self) -> bool:
        return len(self.in_sync) == len(self.copies)

    @property
    def damaged(self) -> tuple[Copy, ...]:
        return tuple(copy for copy in self.copies if copy.damaged)

    @property
    def crowded_node(self) -> str:
        """The Kubernetes node that has two of its storage nodes; empty if there is none."""
        names = [copy.node_name for copy in self.copies]
        return next((name for name in names if name and names.count(name) > 1), "")

    @property
    def layout(self) -> str:
        last = self.copies[-1]
        if last.arbiter:
            return f"2 copies and {'a witness' if is_witness(last.node) else 'an arbiter'}"
        return f"{len(self.copies)} copies"

    @property
    def tally(self) -> str:
        """Counts no witness as a copy, because it has no contents."""
        last = self.copies[-1]
        in_sync, copies = (sum(not copy.arbiter for copy in some) for some in (self.in_sync, self.copies))
        said = f"{in_sync} of {copies} copies in sync"
        if last.arbiter and last not in self.in_sync:
            return f"{said}, without its {'witness' if is_witness(last.node) else 'arbiter'}"
        return said

    @property
    def critical(self) -> tuple[Copy, ...]:
        """The in-sync copies that a degraded set cannot afford to lose."""
        return self.in_sync if not self.is_in_sync and len(self.in_sync) <= self.needed else ()


@dataclass(frozen=True, slots=True)
class Idle:
    """A node without a brick of the volume."""

    node: int
    node_name: str = field(metadata={"stored": "machine"})
    zone: str
    state: str
    why: str
    pod: str = ""


@dataclass(frozen=True, slots=True)
class Forecast:
    """When the volume will be full at its recent rate of growth."""

    seconds: int
    """The estimated time from now."""
    hours: int
    """The length of the observed period."""


@dataclass(frozen=True, slots=True)
class Progress:
    """The progress of a rebalance or a removal, estimated from disk usage."""

    percent: int
    bytes_left: int
    seconds_left: int | None
    """None until the leader has seen the rest shrink at a steady rate."""
    files_left: int | None = None
    """The files that are yet to be looked at; None if the bytes decide the time."""


@dataclass(frozen=True, slots=True)
class ClientNode:
    node_name: str = field(metadata={"stored": "machine"})
    pods: int


@dataclass(frozen=True, slots=True)
class OutdatedClient:
    node_name: str = field(metadata={"stored": "machine"})
    why: str
    """Why the new one has not taken over."""
    workload: str = CLIENT
    """Other pods are listed while their successors are pending. The controller has no Kubernetes node."""


@dataclass(frozen=True, slots=True)
class Clients:
    """The Kubernetes nodes whose pods use the volume, the busiest first."""

    node_names: tuple[ClientNode, ...] = field(default=(), metadata={"stored": "machines"})
    unknown: str = ""
    """Why the list may be incomplete. This says nothing about the health of the storage."""
    outdated: tuple[OutdatedClient, ...] = ()


@dataclass(frozen=True, slots=True)
class Promised:
    """The capacity that the volume's static claims show in Kubernetes."""

    claims: int
    bytes: int


@dataclass(frozen=True, slots=True)
class MultiAttached:
    """A ReadWriteOnce claim that several Kubernetes nodes have mounted."""

    claim: str
    node_names: tuple[str, ...] = field(metadata={"stored": "machines"})


@dataclass(frozen=True, slots=True)
class Share:
    """A PVC whose files others borrow."""

    owner: str
    is_deleted: bool
    writers: tuple[str, ...]
    readers: tuple[str, ...]


@dataclass(frozen=True, slots=True)
class PartialSum:
    name: str
    """That of the field in the JSON."""
    at_least: int
    unmeasured: int
    """How many entries it lacks."""


@dataclass(frozen=True, slots=True)
class Removing:
    """A deleted claim or snapshot whose room is not free yet."""

    id: str
    title: str
    is_snapshot: bool
    used: int | None
    """Before the removal began."""
    removed: Removed | None


@dataclass(frozen=True, slots=True)
class WaitingClaim:
    """A PVC of the StorageClass that is Pending."""

    claim: str
    why: str


@dataclass(frozen=True, slots=True)
class Provisioned:
    """The claims of the StorageClass and their snapshots. Amounts are in bytes, and None if not known."""

    claims: int = 0
    snapshots: int = 0
    promised: int | None = None
    used: int | None = None
    allowed: int | None = None
    """The most that may be promised; None also without a bound."""
    trashed: int | None = None
    orphans: int = 0
    unknown: str = ""
    """Why this is missing or old."""
    multi_attached: tuple[MultiAttached, ...] = ()
    fenced: tuple[str, ...] = ()
    set_aside: int | None = None
    set_aside_entries: int = 0
    marked: tuple[str, ...] = ()
    """The PVCs that are half changed or damaged."""
    full: tuple[str, ...] = ()
    """The PVCs that have reached their size."""
    shared: tuple[Share, ...] = ()
    partial_sums: tuple[PartialSum, ...] = ()
    """For each of `used`, `trashed` and `set_aside` that is None because a part is not known."""
    removing: tuple[Removing, ...] = ()
    waiting: tuple[WaitingClaim, ...] = ()


@dataclass(frozen=True, slots=True)
class Volume:
    name: str
    replica: int
    arbiter: bool
    room: Room | None
    inodes: Room | None
    """None unless it is known for every set."""
    tasks: tuple[str, ...]
    """The running tasks that move data: `rebalance`, `removal`."""
    full: Forecast | None = None
    """None if unknown, or too far ahead to predict from the observed period."""
    progress: Progress | None = None
    """None if no data moves, or if the amount is not known."""


@dataclass(frozen=True, slots=True)
class Leader:
    """The sidecar that may change the cluster."""

    node: int | None
    pod: str
    node_name: str = field(metadata={"stored": "machine"})
    renewed_seconds: int | None
    """The time from the last lease renewal to `View.at`; None if there was no renewal."""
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
class SharedDisk:
    """A node's disk on which the kubelet keeps its files or images."""

    node: int
    free_percent: int
    """Of the bytes or of the inodes, whichever is less."""
    is_low: bool


@dataclass(frozen=True, slots=True)
class BusyClaim:
    """A PVC that loads the storage. The figures are per second."""

    claim: str
    requests: int
    bytes: int


@dataclass(frozen=True, slots=True)
class View:
    """Everything that `status` reports."""

    at: datetime
    namespace: str
    level: Level
    summary: str
    """What the cluster's state means for the data."""
    advice: tuple[str, ...]
    """The recommended actions, one per item; empty if there are none."""
    volume: Volume | None = None
    sets: tuple[Set, ...] = ()
    idle: tuple[Idle, ...] = ()
    leader: Leader | None = None
    waits: str = ""
    """The parts of the plan that are not met yet."""
    events: tuple[Happened, ...] = ()
    """The newest last."""
    unknown: tuple[str, ...] = ()
    """What could not be read, and what was skipped as malformed."""
    clients: Clients | None = None
    """None if they were not read."""
    promised: Promised | None = None
    """None if the claims were not read, or if a capacity is not known."""
    provisioned: Provisioned | None = None
    """None if the claims were not read, or if the stack provisions none."""
    backups: Backups | None = None
    """None without the setting `backup`. They do not affect the level."""
    jobs: tuple[JobTrouble, ...] = ()
    """The Jobs that wait for their pod or have failed. They do not affect the level."""
    lost: bool = False
    """Whether a replica set is lost, or its recovery has not ended."""
    encryption: str | None = None
    """`on` if only TLS is accepted, `off`, `turning-on` or `turning-off`. None if it is not known."""
    shared_disks: tuple[SharedDisk, ...] = ()
    """They do not affect the level, because each cluster has its own thresholds for evictions."""
    busiest: tuple[BusyClaim, ...] | None = None
    """Of the Kubernetes nodes whose traffic is known. None if there is no current report."""
    affected_paths: tuple[str, ...] = ()
    """A few of the files that are damaged or in split-brain."""
    hit_claims: tuple[str, ...] = ()
    """The PVCs that have files on a replica set that is down or lost."""
