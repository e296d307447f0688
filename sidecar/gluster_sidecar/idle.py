"""When there is nothing to look at.

A command costs the `gluster` program 75 ms of processor time (measured on 11.1), and a sidecar about as much
to make something of the answers, which every five seconds is several percent of a core on every node, for
ever. While all is well and nothing has changed that can be seen for nothing, the same would be decided and
reported again: the leader looks every `LOOK_SECONDS` only, and the others more seldom. What may have
changed makes itself known: a brick that died by its own node's object, a machine that died by its pod,
another pool or volume by glusterd's files, a copy that lacks writes by the object of the node that has them.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from typing import Final

from . import planner
from .contract import KIND_LABEL, MEMBER_TELEMETRY, STATUS_TELEMETRY, Kind, Stage
from .model import Cluster, Volume
from .world.kubernetes import Object

LOOK_SECONDS: Final = 90
BYSTANDER_SECONDS: Final = 900
"""What only a look shows, such as a peer that is not connected, is for the leader to act on."""

FEW: Final = 16
LONGEST_PATIENCE: Final = 60.0


def patience(members: int) -> float:
    """Seconds that a sidecar which does not lead lets pass before it looks at what other nodes reported.

    While a pool forms, each node reports a few times, and each report woke all others: 64 sidecars kept two
    cores busy for ten minutes, and glusterd's commands timed out.

    >>> patience(4), patience(64), patience(1000)
    (0.0, 12.0, 60.0)
    """
    return min(max(members - FEW, 0) / 4, LONGEST_PATIENCE)


@dataclass(frozen=True, slots=True)
class Mark:
    """Changes whenever something changed that can be seen without a command."""

    own: tuple[object, ...]
    """Of this node."""
    others: tuple[object, ...] = ()
    """Of the rest of the cluster."""


_TELEMETRY: Final[Mapping[str, frozenset[str]]] = {
    Kind.MEMBER: MEMBER_TELEMETRY,
    Kind.STATUS: STATUS_TELEMETRY,
}


def coordination(document: Object) -> object:
    """What rules read of one of our ConfigMaps, without what only people read of it: that changes all the
    time while the volume is written, and every sidecar would look at each change of each of them."""
    meta, data = document["metadata"], document.get("data") or {}
    telemetry = _TELEMETRY.get((meta.get("labels") or {}).get(KIND_LABEL, ""), frozenset())
    return (
        *(meta.get(key) for key in ("name", "uid", "deletionTimestamp", "finalizers", "annotations")),
        {key: value for key, value in data.items() if key not in telemetry},
    )


@dataclass(frozen=True, slots=True)
class Rest:
    """What it was like before a look after which there was nothing to do for this sidecar."""

    began: float
    """Seconds of a steady clock."""
    mark: Mark
    acts: bool
    rank: int | None
    """In the order of seniority."""
    calm: bool = True
    """As `is_calm`."""
    patience: float = 0.0
    """As the function of that name; 0 for the leader."""

    def lasts(self, now: float, mark: Mark | None) -> bool:
        """Whether a new look would see the same, or what can wait."""
        if mark is None or mark.own != self.mark.own:
            return False
        longest = LOOK_SECONDS if self.acts else BYSTANDER_SECONDS
        same = self.calm and mark == self.mark
        return now - self.began < (longest if same else self.patience)


def is_calm(cluster: Cluster, decisions: Iterable[planner.Decision]) -> bool:
    """Nothing to do, nothing that is waited for, and nothing that is not known."""
    pool, own = cluster.pool, cluster.own
    volume = pool.volume if pool else None
    if pool is None or volume is None or not volume.started or own.problem or own.lost or not own.writable:
        return False
    if cluster.unwell or own.service.disk or own.service.silent:
        return False
    if cluster.notes.encryption not in (None, own.encryption):
        return False
    if own.plain and cluster.notes.encryption is Stage.USED:  # it is waited for that they end
        return False
    if any(decision.rule not in ("steady", "stand_by") for decision in decisions):
        return False
    if _awaits_scan(cluster, volume):
        return False
    members = [member for member in cluster.members.values() if not member.terminating]
    holders = [cluster.holder(brick) for brick in volume.bricks]
    return (
        pool.brick_running is not False
        and all(peer.connected and peer.in_cluster for peer in pool.peers.values())
        and all((pod := cluster.pod(member.node)) is not None and pod.ready for member in members)
        and all(member is not None and member.caught_up and member.heals == 0 for member in holders)
        and (volume.all_online or not planner.acts(cluster))
        and not planner.needs_heals(cluster)
    )


def _awaits_scan(cluster: Cluster, volume: Volume) -> bool:
    """What this node's brick says of the others is not yet of the processes that run: it is told a moment
    after they have come."""
    mine = volume.bricks_of(cluster.host(cluster.me))
    said = cluster.own.blames or {}
    for other in volume.set_of(mine[0]) if mine else ():
        if other == mine[0]:
            continue
        holder = cluster.holder(other)
        process = holder.process if holder is not None and holder.brick == other.id else ""
        if other.id not in said or said[other.id].process != process:
            return True
    return False
