"""Decides when a sidecar can skip an observation.

Before each observation the loop takes a `Mark`, which is cheap. If the observation leaves nothing to do, the
loop keeps a `Rest`, and skips further observations while `Rest.lasts`.

A `gluster` command costs 75 ms of CPU time, and processing its output costs about as much.
Every five seconds, that is several percent of a core on every node. While the cluster is healthy and no cheap
signal has changed, a cycle would only repeat its decisions and reports. So the leader observes only every
`LOOK_SECONDS`, and the others less often. Changes still show: a dead brick in its node's object, a dead
Kubernetes node in its pod, a changed pool or volume in glusterd's files, and a copy that lacks writes in the
object of the node that has them.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from typing import Final

from gluster_sidecar.common.kube import Object
from gluster_sidecar.common.model import Cluster, Volume
from gluster_sidecar.contract import KIND_LABEL, MEMBER_TELEMETRY, STATUS_TELEMETRY, Kind, Stage
from gluster_sidecar.contract.homes import BYTES_KEY
from gluster_sidecar.storage_node import planner

LOOK_SECONDS: Final = 90
"""The longest time for which the leader skips observations."""
BYSTANDER_SECONDS: Final = 900
"""The interval for non-leaders. The leader handles what only an observation shows, such as a disconnected
peer."""

FEW: Final = 16
"""In a pool of up to this many storage nodes, all react to a report at once."""
LONGEST_PATIENCE: Final = 60.0


def patience(members: int) -> float:
    """Returns the seconds that a non-leader waits before it reacts to other nodes' reports.

    While a pool forms, each node reports a few times. If each report woke all others, the sidecars of a large
    pool would take so much processor time that glusterd's commands time out.

    >>> patience(4), patience(64), patience(1000)
    (0.0, 12.0, 60.0)
    """
    return min(max(members - FEW, 0) / 4, LONGEST_PATIENCE)


@dataclass(frozen=True, slots=True)
class Mark:
    """A fingerprint of the state that is visible without a gluster command."""

    own: tuple[object, ...]
    """The part for this node."""
    others: tuple[object, ...] = ()
    """The part for the rest of the cluster."""


_TELEMETRY: Final[Mapping[str, frozenset[str]]] = {
    Kind.HOMES: frozenset({BYTES_KEY}),
    Kind.MEMBER: MEMBER_TELEMETRY,
    Kind.STATUS: STATUS_TELEMETRY,
}


def coordination(document: Object) -> object:
    """Returns the parts of one of our ConfigMaps that rules read. Telemetry is left out: it changes
    constantly while the volume is written, and each change would make every sidecar observe again."""
    meta, data = document["metadata"], document.get("data") or {}
    telemetry = _TELEMETRY.get((meta.get("labels") or {}).get(KIND_LABEL, ""), frozenset())
    return (
        *(meta.get(key) for key in ("name", "uid", "deletionTimestamp", "finalizers", "annotations")),
        {key: value for key, value in data.items() if key not in telemetry},
    )


@dataclass(frozen=True, slots=True)
class Rest:
    """A period without observations. It holds the state from just before the last one, which gave this
    sidecar nothing to do."""

    began: float
    """Seconds of a monotonic clock."""
    mark: Mark
    is_leader: bool
    rank: int | None
    """This node's position in the order of seniority."""
    calm: bool = True
    """Whether the whole cluster had nothing to do or to wait for: see `is_calm`."""
    patience: float = 0.0
    """The seconds for which it lasts although other nodes change: see `patience`. 0 for the leader."""

    def lasts(self, now: float, mark: Mark | None) -> bool:
        """Whether a new observation would find no change, or only changes that can wait."""
        if mark is None or mark.own != self.mark.own:
            return False
        longest = LOOK_SECONDS if self.is_leader else BYSTANDER_SECONDS
        is_unchanged = self.calm and mark == self.mark
        return now - self.began < (longest if is_unchanged else self.patience)


def is_calm(cluster: Cluster, decisions: Iterable[planner.Decision]) -> bool:
    """Whether there is nothing to do, nothing to wait for, and nothing unknown."""
    pool, own = cluster.pool, cluster.own
    volume = pool.volume if pool else None
    if pool is None or volume is None or not volume.started or own.problem or own.lost or not own.writable:
        return False
    if cluster.glusterd_problem or own.service.disk or own.service.silent:
        return False
    if cluster.notes.encryption not in (None, own.encryption):
        return False
    if own.plain and cluster.notes.encryption is Stage.USED:  # waiting for these connections to close
        return False
    if any(decision.rule not in ("steady", "stand_by") for decision in decisions):
        return False
    if _awaits_scan(cluster, volume):
        return False
    members = [member for member in cluster.members.values() if not member.terminating]
    holders = [cluster.member_of(brick) for brick in volume.bricks]
    return (
        pool.brick_running is not False
        and all(peer.connected and peer.in_cluster for peer in pool.peers.values())
        and all((pod := cluster.pod(member.node)) is not None and pod.ready for member in members)
        and all(member is not None and member.caught_up and member.heals == 0 for member in holders)
        and (volume.all_online or not planner.is_leader(cluster))
        and not planner.needs_heals(cluster)
    )


def _awaits_scan(cluster: Cluster, volume: Volume) -> bool:
    """Whether this node has yet to report which writes another brick of its set lacks, since that brick's
    process started. The report follows shortly after the start."""
    own_bricks = volume.bricks_of(cluster.host(cluster.me))
    reports = cluster.own.blames or {}
    for other in volume.set_of(own_bricks[0]) if own_bricks else ():
        if other == own_bricks[0]:
            continue
        holder = cluster.member_of(other)
        process = holder.process if holder is not None and holder.brick == other.id else ""
        if other.id not in reports or reports[other.id].process != process:
            return True
    return False
