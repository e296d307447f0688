"""The GlusterFS side of the model, as glusterd reports it."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field
from enum import StrEnum
from functools import cached_property
from typing import Final

from gluster_sidecar.contract import node_of_host, third_copy
from gluster_sidecar.contract.witnesses import is_witness

HEAL_DAEMON: Final = "cluster.self-heal-daemon"


class TaskState(StrEnum):
    RUNNING = "running"
    DONE = "done"
    FAILED = "failed"
    STOPPED = "stopped"


@dataclass(frozen=True, slots=True)
class Task:
    """A rebalance or the removal of bricks, in glusterd's own daemons."""

    id: str
    state: TaskState
    bricks: tuple[str, ...] = ()
    """Removals only: the bricks that are leaving."""
    failures: int | None = None
    """The number of files that could not be moved; None while the task runs, or if not queried."""
    moved: int | None = None
    """The number of files moved; None if not queried."""
    disputed: bool = False
    """Whether GlusterFS counts failed files although the nodes found none left on the bricks."""
    scanned: int | None = None
    """While it runs, the files that the nodes have looked at. Each looks at all files of its set."""
    partial: bool = False
    """Whether it has ended although a node has not done its share."""


@dataclass(frozen=True, slots=True)
class Peer:
    host: str
    uuid: str
    connected: bool
    in_cluster: bool
    """glusterd's state is "Peer in Cluster"; anything else (rejected, half accepted) is not."""
    rejected: bool = False
    """glusterd's state is "Peer Rejected": the peer's view of the pool differs."""

    @property
    def joins(self) -> bool:
        """Whether the peer is neither in the cluster nor rejected: it is joining, or stuck doing so."""
        return not self.in_cluster and not self.rejected

    @property
    def halfway(self) -> bool:
        """Whether the peer is connected and still joining."""
        return self.connected and self.joins


@dataclass(frozen=True, slots=True)
class Brick:
    host: str
    path: str
    online: bool | None = None
    id: str = field(init=False, compare=False, repr=False)
    """`host:path`."""
    node: int | None = field(init=False, compare=False, repr=False)
    """None on a host that is not ours."""

    def __post_init__(self) -> None:
        object.__setattr__(self, "id", f"{self.host}:{self.path}")
        object.__setattr__(self, "node", node_of_host(self.host))


@dataclass(frozen=True)
class Volume:
    name: str
    started: bool
    replica: int
    bricks: tuple[Brick, ...]
    arbiter: bool = False
    """The last brick of each set keeps names and attributes only."""
    options: Mapping[str, str] = field(default_factory=dict)
    rebalance: Task | None = None
    removal: Task | None = None
    detailed: bool = False
    """Whether glusterd was queried for brick processes and tasks, and answered."""
    pending: Mapping[str, int | None] = field(default_factory=dict)
    """Entries that wait to be healed, by brick; a brick that did not answer, or was not asked, is not
    known."""
    split_brain: int | None = None
    """Entries of which no copy is known to be right."""
    split_paths: tuple[str, ...] = ()
    """A few of them, from as many claims as possible."""
    clients: Mapping[str, Mapping[str, int]] | None = None
    """Per brick, the number of clients from each Kubernetes node; None if not queried or not answered."""

    @property
    def heals_itself(self) -> bool:
        """Heal daemons shall run for it: it is started, and nobody has switched them off."""
        return self.started and self.options.get(HEAL_DAEMON, "on") in ("on", "yes", "true", "enable", "1")

    @property
    def third_copy_phase(self) -> str:
        """Empty unless each set has a third brick that does not count yet."""
        phase = self.options.get(third_copy.OPTION, "")
        return phase if self.replica == 3 and phase != third_copy.Phase.IN_SYNC else ""

    @property
    def has_witnesses(self) -> bool:
        return any(is_witness(brick.node) for brick in self.bricks)

    @property
    def counted_copies(self) -> int:
        return 2 if self.third_copy_phase else self.replica

    @property
    def heals(self) -> int | None:
        """Entries that wait to be healed in the whole volume; None unless every brick answered."""
        return _sum(self.pending.get(brick.id) for brick in self.bricks)

    def heals_of(self, bricks: tuple[Brick, ...]) -> int | None:
        """Like `heals`, for one set."""
        return _sum(self.pending.get(brick.id) for brick in bricks)

    @cached_property
    def brick_ids(self) -> frozenset[str]:
        return frozenset(brick.id for brick in self.bricks)

    @cached_property
    def sets(self) -> tuple[tuple[Brick, ...], ...]:
        """The replica sets, as glusterd orders them."""
        return tuple(self.bricks[i : i + self.replica] for i in range(0, len(self.bricks), self.replica))

    @cached_property
    def contents(self) -> tuple[tuple[Brick, ...], ...]:
        """The bricks of each set that hold file contents: all but an arbiter."""
        return tuple(one[:-1] if self.arbiter else one for one in self.sets)

    def set_of(self, brick: Brick) -> tuple[Brick, ...]:
        """The replica set that has this brick. Raises ValueError if none has."""
        return self.sets[[one.id for one in self.bricks].index(brick.id) // self.replica]

    def bricks_of(self, host: str) -> tuple[Brick, ...]:
        return tuple([brick for brick in self.bricks if brick.host == host])

    @cached_property
    def all_online(self) -> bool:
        return self.detailed and all(brick.online is True for brick in self.bricks)


def _sum(counts: Iterable[int | None]) -> int | None:
    total = 0
    for count in counts:
        if count is None:
            return None
        total += count
    return total


@dataclass(frozen=True, slots=True)
class Pool:
    """The state that this node's glusterd reports."""

    uuid: str
    peers: Mapping[str, Peer]
    """By host name, without this node."""
    volume: Volume | None
    """None: glusterd answered that it knows no volume of that name."""
    brick_running: bool | None = None
    """This node's own brick process serves."""

    @property
    def blank(self) -> bool:
        return not self.peers and self.volume is None
