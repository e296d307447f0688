"""Builds the observation of a cluster from the states of its storage nodes."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace
from datetime import datetime, timedelta
from typing import Any

from gluster_sidecar.common.model import Cluster
from gluster_sidecar.contract.settings import Settings

from tests.sidecar.world import START, World, brick, host


def formed(replication: int, count: int, spares: tuple[int, ...] = ()) -> World:
    nodes = range(1, count + 1)
    world = World(Settings(replication=replication), spares=set(spares), grace=60)
    world.add_nodes(*nodes, *spares)
    world.want(*nodes)
    world.run()
    return world


_VARIANTS: dict[tuple[object, ...], tuple[Any, Any]] = {}


def variant(original: Any, **changes: object) -> Any:
    """`replace` with a cache: the many states of a cluster consist of few different parts."""
    key = (id(original), *changes.items())
    if key not in _VARIANTS:
        _VARIANTS[key] = (original, replace(original, **changes))  # so that its id is not reused
    return _VARIANTS[key][1]


def picture(base: Cluster, wanted: frozenset[int], states: Mapping[int, tuple[Any, ...]]) -> Cluster:
    """Returns `base` a day later, with the given node states and wanted nodes."""
    pool = base.pool
    assert pool
    assert pool.volume
    bricks = list(pool.volume.bricks)
    peers, members, in_sync = dict(pool.peers), dict(base.members), set(base.notes.in_sync)
    pods, away = {pod.node: pod for pod in base.pods}, dict[int, datetime]()
    for node, (online, connected, ready, lost, noted, *rest) in states.items():
        index = next(i for i, b in enumerate(bricks) if b.node == node)
        bricks[index] = variant(bricks[index], online=online)
        if host(node) in peers:
            peers[host(node)] = variant(peers[host(node)], connected=bool(connected))
        pods[node] = variant(pods[node], ready=bool(ready))
        members[node] = variant(
            members[node], lost=frozenset({brick(node)} if lost else ()), place="/data/brick-2"
        )
        if rest:
            members[node] = variant(members[node], caught_up=str(rest[0] or ""))
        if not noted:
            in_sync.discard(brick(node))
        if online is False and not connected and not ready:
            away[node] = START
    for node in members.keys() - wanted - {9}:
        members[node] = variant(members[node], terminating=True)
    return replace(
        base,
        at=START + timedelta(days=1),
        pods=tuple(pods.values()),
        members=members,
        plan=base.plan and variant(base.plan, nodes=wanted),
        notes=replace(base.notes, in_sync=frozenset(in_sync), away=away),
        pool=replace(pool, peers=peers, volume=replace(pool.volume, bricks=tuple(bricks))),
    )
