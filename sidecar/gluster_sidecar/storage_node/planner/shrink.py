"""Removes replica sets: moves their data off, detaches their nodes and releases them."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace

from gluster_sidecar.common.model import Brick, Cluster, Task, TaskState, Volume
from gluster_sidecar.contract.settings import Settings

from . import guard
from .actions import (
    CommitRemoval,
    DetachPeer,
    NoteBalanced,
    NoteReplaced,
    StartRemoval,
    Step,
    StopRemoval,
    Wait,
)
from .capacity import why_data_does_not_fit
from .engine import is_in_backoff, retry_clause
from .homes import may_have_homes
from .moves import progress_clause, unmoved_clause
from .queries import bricks_not_up, is_healthy_peer, pool_of, the_bricks, the_nodes, volume_of
from .replacement import can_replace
from .safety import in_sync, why_unsafe
from .sets import leaving_sets


def watch_removal(cluster: Cluster, settings: Settings) -> Iterator[Step]:
    """Follows a removal to completion. Stops it if it is no longer wanted, or if a lost brick can be
    replaced, which takes priority."""
    volume = volume_of(cluster)
    removal = volume.removal if volume else None
    if volume is None or removal is None:
        return
    wanted = {brick.id for replica_set in leaving_sets(cluster, volume) for brick in replica_set}
    moved = removal.state is TaskState.DONE and removal.failures == 0
    if cluster.plan is not None and not wanted.issuperset(removal.bricks):
        yield from _undo_removal(cluster, volume, removal)
    elif moved and not bricks_not_up(volume.bricks):
        if cluster.plan is not None:
            yield from _commit(cluster, volume, removal)
    elif can_replace(cluster, volume):
        yield from _undo_removal(cluster, volume, removal)
    elif removal.state is TaskState.RUNNING:
        yield Wait(f"data is moving off {the_nodes(_nodes(volume, removal))}{progress_clause(removal)}")
    elif moved:
        yield Wait(
            f"all data has moved off {the_nodes(_nodes(volume, removal))}; before the bricks there leave the"
            f" volume, {the_bricks(bricks_not_up(volume.bricks))} must run"
        )
    else:
        # Moved files stay where they are. `drain` retries the rest after a pause.
        yield from _undo_removal(cluster, volume, removal)


def _commit(cluster: Cluster, volume: Volume, removal: Task) -> Iterator[Step]:
    """Takes the bricks out of the volume, once their nodes have searched them for remaining files."""
    if searching := _searching(cluster, volume, removal):
        yield Wait(f"GlusterFS has moved the data: {the_nodes(searching)} must check whether any is left")
        return
    # These bricks were drained, not replaced, whatever was noted meanwhile: they must be scanned.
    if cluster.notes.replaced & set(removal.bricks):
        yield NoteReplaced(cluster.notes.replaced - set(removal.bricks))
    yield CommitRemoval(volume.name, removal.bricks, removal.disputed)


def removal_to_search(cluster: Cluster, node: int) -> str:
    """Returns the ID of the finished removal after which the node must search its bricks for remaining files
    (`MemberKey.SEARCH`); empty if there is none.

    A client that learns of a removal late keeps creating files on the leaving bricks, even in folders that
    the removal has finished. On a busy Kubernetes node GlusterFS reported that everything had moved while two
    files remained on both copies. Once the bricks have left the volume, only an operator can recover such
    files.
    """
    volume = cluster.volume
    removal = volume.removal if volume else None
    if removal is None or removal.state is not TaskState.DONE:
        return ""
    mine = f"{cluster.host(node)}:"
    return removal.id if any(brick.startswith(mine) for brick in removal.bricks) else ""


def with_found_files(cluster: Cluster, removal: Task) -> Task:
    """Returns the removal with GlusterFS's failure count replaced by the files found on the bricks.

    GlusterFS also counts files that were deleted or renamed during the move, so with busy applications no
    removal would ever succeed. A node that has not searched yet delays the commit (`_searching`).
    """
    hosts = {brick.partition(":")[0] for brick in removal.bricks}
    members = [member for node, member in cluster.members.items() if cluster.host(node) in hosts]
    if removal.state is not TaskState.DONE or removal.failures is None or len(members) < len(hosts):
        return removal
    found = {name for member in members if member.searched == removal.id for name in member.found}
    return replace(removal, failures=len(found), disputed=removal.failures > 0)


def _searching(cluster: Cluster, volume: Volume, removal: Task) -> list[int]:
    """Returns the nodes that have yet to report whether files are left in their bricks."""
    members = [m for node in _nodes(volume, removal) if (m := cluster.members.get(node)) is not None]
    return [member.node for member in members if member.searched != removal.id]


def drain(cluster: Cluster, settings: Settings) -> Iterator[Step]:
    """Moves the data off all replica sets that leave, in one removal."""
    volume = volume_of(cluster)
    if volume is None or not (sets := leaving_sets(cluster, volume)):
        return
    nodes = the_nodes(_set_nodes(sets))
    if len(sets) == len(volume.sets):
        yield Wait(
            f"unable to drain {nodes}: all sets of the volume are there, and none would be left", alone=True
        )
    elif unsafe := why_unsafe(cluster, volume):
        yield Wait(f"unable to drain {nodes}: {unsafe}", alone=True)
    elif too_much := why_data_does_not_fit(cluster, volume, sets):
        yield Wait(f"unable to drain {nodes}: {too_much}", alone=True)  # those who join bring room
    elif may_have_homes(cluster, volume, sets):
        yield Wait(f"waiting to drain {nodes}: the controller releases the PVCs that live there", alone=True)
    else:
        bricks = tuple(brick.id for replica_set in sets for brick in replica_set)
        step = StartRemoval(volume.name, bricks)
        if is_in_backoff(cluster, step):
            left = unmoved_clause(cluster, _set_nodes(sets))
            yield Wait(
                f"some files did not move off {nodes}{left}: {retry_clause(cluster, step)}", alone=True
            )
            return
        if cluster.notes.replaced & set(bricks):
            # The replacement was refused, so no other brick took over the data.
            yield NoteReplaced(cluster.notes.replaced - set(bricks))
        yield step


def release(cluster: Cluster, settings: Settings) -> Iterator[Step]:
    """Detaches leaving nodes that hold no brick. Releases their objects once their disks are proven to hold
    no needed data."""
    volume = volume_of(cluster)
    with_bricks = {brick.host for brick in volume.bricks} if volume else set()
    peers = pool_of(cluster).peers
    well = {
        node: (peer := peers.get(cluster.host(node))) and is_healthy_peer(peer) for node in cluster.leaving
    }
    # Unhealthy peers first: while they are in the pool, glusterd detaches no other peer without force.
    for node in sorted(cluster.leaving, key=lambda node: (bool(well[node]), node)):
        host = cluster.host(node)
        if host in with_bricks:
            continue
        if host in peers:
            if well[node]:
                yield DetachPeer(host)
            elif volume is None or not why_unsafe(cluster, volume, heals_matter=False):
                yield DetachPeer(host, force=True)  # it holds nothing, and is away or blank
            continue
        if node != cluster.me:
            yield from guard.release_node(cluster, node, in_sync=in_sync(cluster))


def _undo_removal(cluster: Cluster, volume: Volume, removal: Task) -> Iterator[Step]:
    """Stops the removal. A later rebalance spreads the moved data over all remaining bricks."""
    if cluster.notes.balanced:
        yield NoteBalanced(frozenset())
    yield StopRemoval(volume.name, removal.bricks)


def _nodes(volume: Volume, removal: Task) -> list[int]:
    leaving = set(removal.bricks)
    return sorted(b.node for b in volume.bricks if b.id in leaving and b.node is not None)


def _set_nodes(sets: tuple[tuple[Brick, ...], ...]) -> list[int]:
    return sorted(brick.node for replica_set in sets for brick in replica_set if brick.node is not None)
