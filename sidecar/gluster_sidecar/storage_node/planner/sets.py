"""Which nodes wait for a brick, and which replica sets come and go."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import replace

from gluster_sidecar.common.model import Brick, Cluster, Volume
from gluster_sidecar.contract import removal, third_copy
from gluster_sidecar.contract.settings import Settings

from . import guard
from .queries import is_well, pool_of


def as_planned(cluster: Cluster, settings: Settings) -> Settings:
    """A raise of `replication` replaces no pod, so the plan may know better than the environment."""
    if cluster.plan is None or not cluster.plan.third_copy:
        return settings
    return replace(settings, replication=3, arbiter=cluster.plan.third_copy == third_copy.ARBITER)


def waiting_nodes(cluster: Cluster, volume: Volume | None) -> list[int]:
    """Returns the healthy pool members without a brick: spares last, otherwise by number."""
    with_bricks = {brick.host for brick in volume.bricks} if volume else set()
    found = []
    for node, member in cluster.members.items():
        host, pod = cluster.host(node), cluster.pod(node)
        peer = pool_of(cluster).peers.get(host)
        if node in cluster.leaving or host in with_bricks or pod is None or not pod.ready or not member.place:
            continue
        if not guard.can_hold(cluster, node):
            continue
        if volume is None and node in cluster.spares:
            continue
        if node == cluster.me or (peer and is_well(peer)):
            found.append(node)
    return sorted(found, key=lambda node: (node in cluster.spares, node))


def nodes_joining(cluster: Cluster, volume: Volume, settings: Settings) -> list[int]:
    """Returns the nodes that get bricks now, in complete sets; none if the volume has enough. Bricks of
    leaving nodes do not count: a new plan is written after new nodes have joined, and may name them again."""
    if volume.replica != as_planned(cluster, settings).replication:
        return []  # the status reports the mismatch
    missing = len(cluster.wanted) - sum(brick.node not in cluster.leaving for brick in volume.bricks)
    if missing <= 0:
        return []
    return sets_of(cluster, waiting_nodes(cluster, volume), volume.replica, missing)


def sets_of(cluster: Cluster, candidates: list[int], replication: int, missing: int = 0) -> list[int]:
    """Returns the candidates that join now, in complete sets.

    Nodes with consecutive numbers wait for each other, because the stack gives them disks in different zones.
    Other nodes, such as a replaced one, fill the sets only once there are at least `missing` candidates.
    """
    planned = cluster.plan is not None and cluster.wanted <= cluster.plan.nodes
    if planned and 0 < missing <= len(candidates):
        return candidates[: missing // replication * replication]
    sets = {(node - 1) // replication for node in candidates}
    whole = [range(n * replication + 1, (n + 1) * replication + 1) for n in sorted(sets)]
    return [node for one in whole if set(one) <= set(candidates) for node in one]


def bricks_on(cluster: Cluster, nodes: Iterable[int]) -> tuple[str, ...]:
    return tuple(f"{cluster.host(node)}:{cluster.members[node].place}" for node in nodes)


def leaving_sets(cluster: Cluster, volume: Volume) -> tuple[tuple[Brick, ...], ...]:
    """As `contract.removal.leaving_sets`."""
    if not cluster.leaving:
        return ()
    sets = [[brick.node for brick in one] for one in volume.sets]
    going = removal.leaving_sets(sets, len(cluster.wanted), cluster.leaving)
    return tuple(one for i, one in enumerate(volume.sets) if i in going)
