"""Steps that change GlusterFS: the pool, the volume, or this node's daemons."""

from __future__ import annotations

from dataclasses import dataclass


@dataclass(frozen=True, slots=True)
class ProbePeer:
    host: str


@dataclass(frozen=True, slots=True)
class DetachPeer:
    host: str
    force: bool = False
    """For a peer without bricks that does not answer."""


@dataclass(frozen=True, slots=True)
class CreateVolume:
    name: str
    replica: int
    bricks: tuple[str, ...]
    arbiter: bool = False


@dataclass(frozen=True, slots=True)
class StartVolume:
    name: str


@dataclass(frozen=True, slots=True)
class SetOption:
    name: str
    key: str
    value: str


@dataclass(frozen=True, slots=True)
class SetOptions:
    """Sets several options at once, because each command involves all nodes. glusterd sets all or none."""

    name: str
    options: tuple[tuple[str, str], ...]
    """Keys and values."""


@dataclass(frozen=True, slots=True)
class ResetOption:
    """Gives an option its default."""

    name: str
    key: str


@dataclass(frozen=True, slots=True)
class RaiseOpVersion:
    """Raises the operating version of the whole pool. It cannot be lowered again."""

    version: int


@dataclass(frozen=True, slots=True)
class AddBricks:
    """Adds bricks, never with a replica count: growth must not change the volume type (mistake 19)."""

    name: str
    bricks: tuple[str, ...]


@dataclass(frozen=True, slots=True)
class AddThirdCopies:
    """Adds a brick to each set of two, in the order of the sets."""

    name: str
    bricks: tuple[str, ...]
    arbiter: bool = False


@dataclass(frozen=True, slots=True)
class RemoveArbiters:
    """Removes the arbiter of each set, which leaves two copies."""

    name: str
    bricks: tuple[str, ...]


@dataclass(frozen=True, slots=True)
class StartRebalance:
    name: str


@dataclass(frozen=True, slots=True)
class StopRebalance:
    """Stops a rebalance, to be restarted later. Files that have moved stay where they are."""

    name: str


@dataclass(frozen=True, slots=True)
class LaunchHeal:
    """Makes the heal daemons process the pending entries now. On their own they do so every ten minutes
    (`cluster.heal-timeout`), and when a brick that they saw go down returns."""

    name: str


@dataclass(frozen=True, slots=True)
class StartRemoval:
    name: str
    bricks: tuple[str, ...]


@dataclass(frozen=True, slots=True)
class StopRemoval:
    name: str
    bricks: tuple[str, ...]


@dataclass(frozen=True, slots=True)
class CommitRemoval:
    name: str
    bricks: tuple[str, ...]
    force: bool = False
    """Set if `Task.disputed`, because glusterd then refuses a plain commit."""


@dataclass(frozen=True, slots=True)
class ReplaceBrick:
    """Puts a new, empty brick in the place of another; the rest of its set heals it."""

    name: str
    old: str
    new: str


@dataclass(frozen=True, slots=True)
class RestartGlusterd:
    """Restarts this node's glusterd, which starts dead bricks and leaves running ones alone."""

    reason: str
    yields: bool = False
    """Whether glusterd adopts its peers' volume configuration in place of its own."""


@dataclass(frozen=True, slots=True)
class EndBrick:
    """Kills the given brick process (`Own.processes`) on this node."""

    process: str
    reason: str
