"""What more than one rule asks of a look."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from datetime import datetime, timedelta
from typing import Final

from gluster_sidecar.contract import MemberState, node_of_host
from gluster_sidecar.model import Brick, Cluster, Peer, Pod, Pool, Volume

GONE_AFTER: Final = timedelta(seconds=60)
"""How long a node must have been away before what happens to it no longer matters to others."""


def nodes_starting(cluster: Cluster) -> list[int]:
    """Nodes that have leave to start their glusterd anew and have not said yet that they have."""
    return [n for n, m in sorted(cluster.members.items()) if m.starts_anew and not is_gone(cluster, n)]


def away_since(cluster: Cluster, node: int) -> datetime | None:
    """By this machine's clock; None if the node is not noted as away.

    The note has the time of whoever led then, and two clocks may differ by more than the grace.
    """
    return cluster.own.away_seen.get(node, cluster.notes.away.get(node))


def is_gone(cluster: Cluster, node: int) -> bool:
    """It stays away: for longer than a start of its glusterd takes."""
    since = away_since(cluster, node)
    return since is not None and cluster.at - since >= GONE_AFTER


def said_lost(cluster: Cluster, brick: Brick) -> bool:
    member = cluster.holder(brick)
    return member is not None and brick.id in member.lost


def is_ready(pod: Pod | None) -> bool:
    return pod is not None and pod.ready and not pod.terminating


def pool_of(cluster: Cluster) -> Pool:
    """For rules below `know_the_pool`."""
    if cluster.pool is None:
        raise ValueError("asked for the pool before it was known")
    return cluster.pool


def volume_of(cluster: Cluster) -> Volume | None:
    return pool_of(cluster).volume


def remember_a_volume(cluster: Cluster) -> frozenset[int]:
    joined = frozenset(node for node, member in cluster.members.items() if member.joined)
    noted = (node_of_host(brick.split(":", 1)[0]) for brick in cluster.notes.balanced)
    return joined or frozenset(node for node in noted if node is not None)


def holders_of_bricks(cluster: Cluster) -> frozenset[int]:
    """Other nodes that said that their glusterd has a brick of the volume."""
    return _others(cluster, MemberState.JOINED, MemberState.DRAINING)


def in_a_pool(cluster: Cluster) -> frozenset[int]:
    """Other nodes that said that their glusterd has peers."""
    return _others(cluster, MemberState.PEER, MemberState.JOINED, MemberState.DRAINING)


def _others(cluster: Cluster, *states: MemberState) -> frozenset[int]:
    return frozenset(n for n, m in cluster.members.items() if n != cluster.me and m.state in states)


def each_brick(volume: Volume | None) -> Iterator[tuple[tuple[Brick, ...], Brick]]:
    """Every brick with its set."""
    for one in volume.sets if volume else ():
        for brick in one:
            yield one, brick


def is_well(peer: Peer) -> bool:
    return peer.connected and peer.in_cluster


def not_up(bricks: tuple[Brick, ...]) -> list[str]:
    return [brick.id for brick in bricks if brick.online is not True]


def names(nodes: Iterable[int]) -> str:
    return ", ".join(str(node) for node in sorted(nodes))


def the_nodes(some: Iterable[int | str]) -> str:
    """Nodes, by number or host name, as they stand in a sentence; of a host that is none of ours the name.

    >>> the_nodes([3]), the_nodes(["gluster-4.default.svc.cluster.local", "gluster-3", "elsewhere"])
    ('node 3', 'nodes 3, 4, elsewhere')
    """
    known = {one if isinstance(one, int) else node_of_host(one) or one for one in some}
    numbers = sorted(one for one in known if isinstance(one, int))
    others = sorted(one for one in known if isinstance(one, str))
    return f"node{'s' if len(known) > 1 else ''} {', '.join(map(str, (*numbers, *others)))}"


def the_bricks(bricks: Iterable[str], what: str = "brick") -> str:
    """The same of bricks by `host:path`: a node has one in the volume.

    >>> the_bricks(["gluster-3:/data/brick"]), the_bricks(["gluster-3:/data/brick", "gluster-4:/d"], "copy")
    ('the brick on node 3', 'the copies on nodes 3, 4')
    """
    hosts = {brick.partition(":")[0] for brick in bricks}
    many = {"brick": "bricks", "copy": "copies"}[what]
    return f"the {many if len(hosts) > 1 else what} on {the_nodes(hosts)}"
