"""Spreads the data over all bricks after the volume has grown."""

from __future__ import annotations

from collections.abc import Iterator
from datetime import timedelta
from typing import Final

from gluster_sidecar.common.model import Cluster, TaskState, Volume
from gluster_sidecar.contract.settings import Settings

from .actions import NoteBalanced, NoteRebalance, StartRebalance, Step, StopRebalance, Wait
from .engine import is_in_backoff, retry_clause
from .homes import is_releasing
from .moves import progress_clause, unmoved_clause
from .queries import node_clients, volume_of
from .replacement import can_replace
from .safety import why_unsafe
from .sets import leaving_sets

LATE_CLIENTS: Final = timedelta(minutes=1)
LATE_NODES: Final = timedelta(minutes=10)
"""How long a rebalance waits for clients that may not know the new bricks: `LATE_CLIENTS` if some clients on
their Kubernetes node know them, `LATE_NODES` if none does."""


def watch_rebalance(cluster: Cluster, settings: Settings) -> Iterator[Step]:
    """Waits for a rebalance, or stops it for a lost or leaving brick. A rebalance can take days, and glusterd
    replaces and removes no brick meanwhile. `rebalance` restarts it afterwards."""
    volume = volume_of(cluster)
    if volume and volume.rebalance and volume.rebalance.state is TaskState.RUNNING:
        if can_replace(cluster, volume) or leaving_sets(cluster, volume):
            yield StopRebalance(volume.name)
        else:
            yield Wait(
                f"a rebalance is spreading the data over all bricks{progress_clause(volume.rebalance)}"
            )


def rebalance(cluster: Cluster, settings: Settings) -> Iterator[Step]:
    """Starts a rebalance after growth, and repeats it as long as a file could not be moved.

    While bricks leave, a removal moves their data: a rebalance would put more there.
    """
    volume = volume_of(cluster)
    if volume is None or leaving_sets(cluster, volume):
        return
    bricks, notes, last = volume.brick_ids, cluster.notes, volume.rebalance
    if bricks == notes.balanced:
        return
    if len(volume.sets) == 1 or bricks < notes.balanced:
        yield NoteBalanced(bricks)  # one set holds everything; a removal leaves the rest spread
        return
    last_id = last.id if last else ""
    asked = notes.rebalance_bricks == bricks
    if has_unevaluated_rebalance(cluster, volume) and last and last.failures == 0:
        yield NoteBalanced(bricks)
    elif unsafe := why_unsafe(cluster, volume):
        yield Wait(f"waiting to start a rebalance: {unsafe}", alone=True)
    elif is_releasing(cluster):
        yield Wait("waiting to start a rebalance: the controller releases the homes of PVCs", alone=True)
    elif late := why_clients_are_late(cluster, volume):
        yield Wait(f"waiting to start a rebalance: {late}", alone=True)
    elif is_in_backoff(cluster, step := StartRebalance(volume.name)):
        holders = (brick.node for brick in volume.bricks)
        left = unmoved_clause(cluster, holders)
        yield Wait(
            f"some files did not move to the new bricks{left}: {retry_clause(cluster, step)}", alone=True
        )
    else:
        if not asked or last_id != notes.rebalance_after:
            yield NoteRebalance(bricks, last_id)
        yield step


def awaits_rebalance(cluster: Cluster, volume: Volume) -> bool:
    """Whether data must move to new bricks and no task is moving it."""
    bricks, running = volume.brick_ids, volume.rebalance or volume.removal
    moves = running is not None and running.state is TaskState.RUNNING
    return len(volume.sets) > 1 and not bricks <= cluster.notes.balanced and not moves


def is_rebalance_due(cluster: Cluster, volume: Volume) -> bool:
    """Whether new bricks still wait for their first rebalance that finishes on all nodes.

    Only a rebalance that finished on all nodes has an ID in the status. The pauses before its repetitions do
    not count, because busy applications can cause repetitions forever. Without a record of an earlier
    rebalance, no brick is known to be new.
    """
    has_ended = bool(volume.rebalance and volume.rebalance.id) and has_unevaluated_rebalance(cluster, volume)
    return bool(cluster.notes.balanced) and not has_ended and awaits_rebalance(cluster, volume)


def why_clients_are_late(cluster: Cluster, volume: Volume) -> str:
    """Describes the clients that may not know the new bricks; empty if all do or the wait has timed out.

    A client cannot see a file that moved to a brick it does not know. It learns of new bricks from its
    glusterd, which takes longer if that pod has just gone (48 s in the lab, until the next server in its list
    answered). An informed client is connected to the new bricks. An idle one also keeps its old connections,
    and so looks like two clients of which one is late. That case gets the shorter timeout.
    """
    waited = waited_for_clients(cluster)
    if waited >= LATE_NODES:
        return ""
    if volume.clients is None:
        return (
            "glusterd does not report which clients know of the new bricks" if waited < LATE_CLIENTS else ""
        )
    late = late_addresses(cluster, volume)
    if waited >= LATE_CLIENTS:
        late = {node_name: known for node_name, known in late.items() if known == 0}
    return f"clients at {', '.join(sorted(late))} do not know of the new bricks yet" if late else ""


def waited_for_clients(cluster: Cluster) -> timedelta:
    return cluster.at - (cluster.own.clients_late_since or cluster.at)


def late_addresses(cluster: Cluster, volume: Volume) -> dict[str, int]:
    """Returns the addresses with fewer connections to some new brick than to some old one, each with its
    number of connections to the new brick."""
    clients = node_clients(cluster, volume)
    fresh = volume.brick_ids - cluster.notes.balanced
    counts = [(brick in fresh, seen) for brick, seen in clients.items()]
    found = dict[str, int]()
    for node_name in {name for _, seen in counts for name in seen}:
        knows = min((seen.get(node_name, 0) for new, seen in counts if new), default=0)
        if knows < max((seen.get(node_name, 0) for new, seen in counts if not new), default=0):
            found[node_name] = knows
    return found


def has_unevaluated_rebalance(cluster: Cluster, volume: Volume) -> bool:
    """Whether the last rebalance is the requested one, has finished, and is not yet evaluated."""
    bricks, notes, last = volume.brick_ids, cluster.notes, volume.rebalance
    return (
        last is not None
        and last.state is TaskState.DONE
        and bricks != notes.balanced
        and bricks == notes.rebalance_bricks
        and last.id != notes.rebalance_after
    )
