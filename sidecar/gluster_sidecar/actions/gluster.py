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
    """Several at once, for each command goes through all nodes. glusterd sets all of them or none."""

    name: str
    options: tuple[tuple[str, str], ...]
    """Keys and values."""


@dataclass(frozen=True, slots=True)
class ResetOption:
    """Gives an option its default."""

    name: str
    key: str


@dataclass(frozen=True, slots=True)
class AddBricks:
    """Never with a replica count: growth must not change the kind of the volume (mistake 19)."""

    name: str
    bricks: tuple[str, ...]


@dataclass(frozen=True, slots=True)
class StartRebalance:
    name: str


@dataclass(frozen=True, slots=True)
class StopRebalance:
    """What has been moved stays moved; it is started again later."""

    name: str


@dataclass(frozen=True, slots=True)
class LaunchHeal:
    """Has the heal daemons go through what is known to wait, at once: by themselves they do so every ten
    minutes (`cluster.heal-timeout`), and when a brick comes back that they saw going."""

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
    """As `Task.disputed`: glusterd refuses it otherwise."""


@dataclass(frozen=True, slots=True)
class ReplaceBrick:
    """Puts a new, empty brick in the place of another; the rest of its set heals it."""

    name: str
    old: str
    new: str


@dataclass(frozen=True, slots=True)
class RestartGlusterd:
    """On this node: bricks that died are started, those that run go on."""

    reason: str
    yields: bool = False
    """Its configuration of the volume gives way to that of its peers."""


@dataclass(frozen=True, slots=True)
class EndBrick:
    """On this node: the brick whose process that is (`Own.processes`) is killed."""

    process: str
    reason: str
