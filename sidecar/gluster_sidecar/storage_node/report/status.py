"""The whole cluster in one document. Pure."""

from __future__ import annotations

import json
from collections.abc import Iterable
from typing import Final

from gluster_sidecar.common.model import Cluster, Volume
from gluster_sidecar.contract import StatusKey, format_nodes, node_of_host
from gluster_sidecar.contract.lists import clipped, format_brick_lines
from gluster_sidecar.contract.settings import Settings
from gluster_sidecar.storage_node.planner import Decision
from gluster_sidecar.storage_node.planner.queries import remember_a_volume

from . import rates
from .member import printable
from .trouble import Trouble

MOST_DOING: Final = 4_000
MOST_TROUBLE: Final = 12_000
"""Bytes. Every sidecar is sent the whole object at each change of it."""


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
    }


def shape(volume: Volume | None) -> str:
    """As `StatusKey.SHAPE`; `status.snapshot` reads it.

    >>> shape(Volume("data", started=True, replica=2, bricks=()))
    '{"arbiter": false, "name": "data", "rebalance": "", "removal": "", "replica": 2, "started": true}'
    """
    if volume is None:
        return ""
    tasks = {"rebalance": volume.rebalance, "removal": volume.removal}
    said = {
        **{"name": volume.name, "started": volume.started},
        **{"replica": volume.replica, "arbiter": volume.arbiter},
        **{kind: str(task.state) if task else "" for kind, task in tasks.items()},
    }
    if (last := volume.rebalance) and last.failures is not None and not last.partial:
        said["rebalanceEnded"] = last.id
    return json.dumps(said, sort_keys=True)


def _split_brain(volume: Volume | None) -> str:
    return "" if volume is None or volume.split_brain is None else str(volume.split_brain)


def _peers(cluster: Cluster) -> dict[str, str]:
    """Returns the update of `StatusKey.PEERS`.

    There is none while this glusterd does not answer or has no peers: unknown is not "gone". There is also
    none if it knows no volume while others held one: it may have lost its disk and met another blank node.

    Leaving nodes are dropped before they are detached. Otherwise they would assume that they had lost their
    disks, and form a pool of their own.
    """
    if cluster.pool is None or not cluster.pool.peers:
        return {}
    if cluster.pool.volume is None and remember_a_volume(cluster):
        return {}
    nodes = {node for host in cluster.pool.peers if (node := node_of_host(host)) is not None}
    volume = cluster.pool.volume
    holders = {brick.node for brick in volume.bricks if brick.node} if volume else set()
    return {
        str(StatusKey.PEERS): format_nodes((nodes | holders | {cluster.me}) - (cluster.leaving - holders))
    }
