"""The leader's report in the status object: writes its keys, and reads them back as one typed value. Pure."""

from __future__ import annotations

import json
from collections import Counter
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field
from typing import Final

from gluster_sidecar.codec import decode, encode
from gluster_sidecar.common.kube.parse.values import SHOWN, count_of
from gluster_sidecar.common.model import Brick, Cluster, Pace, Task, TaskState, Volume
from gluster_sidecar.contract import STATUS_NAME, StatusKey, format_nodes, node_of_host, parse_brick
from gluster_sidecar.contract.lists import brick_lines, clipped, format_brick_lines
from gluster_sidecar.contract.settings import Settings
from gluster_sidecar.errors import MALFORMED_OBJECT_ERRORS
from gluster_sidecar.storage_node.planner import Decision
from gluster_sidecar.storage_node.planner.homes import bricks_to_clear
from gluster_sidecar.storage_node.planner.queries import nodes_that_had_bricks

from . import rates
from .member import printable
from .trouble import Trouble

MOST_DOING: Final = 4_000
MOST_TROUBLE: Final = 12_000
"""Bytes. Every sidecar is sent the whole object at each change of it."""


@dataclass(frozen=True, slots=True)
class LeaderReport:
    """What the leader has last said about the cluster."""

    leader: int = 0
    volume: Volume | None = None
    waits_for: str = ""
    troubles: tuple[str, ...] = ()
    pace: Pace = field(default_factory=Pace)


@dataclass(frozen=True, slots=True)
class _Shape:
    """The value of `StatusKey.SHAPE`."""

    name: str
    started: bool
    replica: int
    arbiter: bool
    rebalance: str
    """A `TaskState`, or empty; so is `removal`."""
    removal: str
    rebalance_ended: str = field(default="", metadata={"stored": "rebalanceEnded"})
    """The ID of the last rebalance, once all nodes have ended it."""


def status_document(
    cluster: Cluster, decision: Decision, settings: Settings, troubles: Iterable[Trouble]
) -> dict[str, str]:
    """Returns the data of the status object, which the leader writes."""
    volume = cluster.volume
    described = "none yet"
    if volume is not None:
        word = "started" if volume.started else "stopped"
        described = f"{word}, {len(volume.sets)} sets of {volume.replica}"
        if volume.replica != settings.replication and cluster.plan and not cluster.plan.third_copy:
            described += f" (replication {settings.replication} is set, but a volume keeps its kind)"
    bricks = format_brick_lines(
        (number, brick.id, brick.online)
        for number, one in enumerate(volume.sets if volume else (), start=1)
        for brick in one
    )
    doing = decision.rule + (f": {decision.waits_for}" if decision.waits_for else "")
    return {
        str(StatusKey.LEADER): str(cluster.me),
        str(StatusKey.VOLUME): f"{settings.volume_name}: {described}",
        str(StatusKey.SHAPE): shape(volume),
        str(StatusKey.BRICKS): bricks,
        str(StatusKey.DOING): clipped(doing, MOST_DOING),
        str(StatusKey.TROUBLE): clipped("\n".join(trouble.words for trouble in troubles), MOST_TROUBLE),
        str(StatusKey.SPLIT_BRAIN): _split_brain(volume),
        str(StatusKey.SPLIT_PATHS): "\n".join(map(printable, volume.split_paths if volume else ())),
        str(StatusKey.PACE): rates.text(cluster.own.pace),
        **({str(StatusKey.WATCH): cluster.own.watch} if cluster.own.watch else {}),
        **_peers(cluster),
        **_leaving(cluster),
    }


def shape(volume: Volume | None) -> str:
    """Formats `StatusKey.SHAPE`.

    >>> shape(Volume("data", started=True, replica=2, bricks=()))
    '{"arbiter": false, "name": "data", "rebalance": "", "removal": "", "replica": 2, "started": true}'
    """
    if volume is None:
        return ""
    rebalance, removal = (str(task.state) if task else "" for task in (volume.rebalance, volume.removal))
    last = volume.rebalance
    ended = last.id if last and last.failures is not None and not last.partial else ""
    said = _Shape(volume.name, volume.started, volume.replica, volume.arbiter, rebalance, removal, ended)
    return json.dumps(encode(said), sort_keys=True)


def parse_report(data: Mapping[str, str], wrong: list[str]) -> LeaderReport:
    """Reverses `status_document`. Leaves out a volume that is malformed, and says so in `wrong`."""
    try:
        volume = _parse_volume(data)
    except MALFORMED_OBJECT_ERRORS as error:
        volume = None
        wrong.append(f"ConfigMap {STATUS_NAME} is malformed: {type(error).__name__} {str(error)[:SHOWN]}")
    return LeaderReport(
        leader=count_of(data.get(StatusKey.LEADER)) or 0,
        volume=volume,
        waits_for=data.get(StatusKey.DOING, "").partition(": ")[2],
        troubles=tuple(data.get(StatusKey.TROUBLE, "").splitlines()),
        pace=rates.parse(data.get(StatusKey.PACE, "")),
    )


def _parse_volume(data: Mapping[str, str]) -> Volume | None:
    if not (data.get(StatusKey.SHAPE) or data.get(StatusKey.BRICKS)):
        return None
    said = decode(_Shape, json.loads(data[StatusKey.SHAPE]))
    lines = sorted(map(parse_brick, brick_lines(data.get(StatusKey.BRICKS, ""))), key=lambda line: line[0])
    sizes = Counter(number for number, _, _ in lines).values()
    if set(sizes) != {said.replica}:
        raise ValueError(f"{len(lines)} bricks in {len(sizes)} sets of {said.replica}")
    return Volume(
        name=said.name,
        started=said.started,
        replica=said.replica,
        bricks=tuple(_brick(brick, online) for _, brick, online in lines),
        arbiter=said.arbiter,
        rebalance=Task(said.rebalance_ended, TaskState(said.rebalance)) if said.rebalance else None,
        removal=Task("", TaskState(said.removal)) if said.removal else None,
        split_brain=count_of(data.get(StatusKey.SPLIT_BRAIN)),
        split_paths=tuple(data.get(StatusKey.SPLIT_PATHS, "").splitlines()),
        detailed=True,
    )


def _brick(brick: str, online: bool | None) -> Brick:
    host, _, path = brick.partition(":")
    return Brick(host, path, online)


def _split_brain(volume: Volume | None) -> str:
    return "" if volume is None or volume.split_brain is None else str(volume.split_brain)


def _leaving(cluster: Cluster) -> dict[str, str]:
    is_needed = cluster.homes is not None and cluster.volume is not None
    return {str(StatusKey.LEAVING): "\n".join(sorted(bricks_to_clear(cluster)))} if is_needed else {}


def _peers(cluster: Cluster) -> dict[str, str]:
    """Returns the update of `StatusKey.PEERS`.

    There is none while this glusterd does not answer or has no peers: unknown is not "gone". There is also
    none if it knows no volume while others held one: it may have lost its disk and met another blank node.

    Leaving nodes are dropped before they are detached. Otherwise they would assume that they had lost their
    disks, and form a pool of their own.
    """
    if cluster.pool is None or not cluster.pool.peers:
        return {}
    if cluster.pool.volume is None and nodes_that_had_bricks(cluster):
        return {}
    nodes = {node for host in cluster.pool.peers if (node := node_of_host(host)) is not None}
    volume = cluster.pool.volume
    holders = {brick.node for brick in volume.bricks if brick.node} if volume else set()
    return {
        str(StatusKey.PEERS): format_nodes((nodes | holders | {cluster.me}) - (cluster.leaving - holders))
    }
