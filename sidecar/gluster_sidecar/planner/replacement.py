"""One brick in the place of another: of a lost disk, of a node that stays away, of one that leaves alone."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace
from datetime import timedelta
from typing import Final

from gluster_sidecar.actions import (
    NoteBalanced,
    NoteReplaced,
    NoteUnproven,
    ReplaceBrick,
    SpendOverride,
    Step,
    Wait,
)
from gluster_sidecar.contract import MemberState
from gluster_sidecar.model import Brick, Cluster, Volume
from gluster_sidecar.settings import Settings

from . import guard
from .engine import rests, retry
from .gates import is_taken_as_right, why_unsafe, why_unsafe_to_replace
from .look import away_since, each_brick, is_well, pool_of, volume_of
from .room import why_no_room
from .sets import bricks_on, leaving_sets, waiting_nodes

MOST_REPLACED: Final = 20
"""Bricks of one node in `Notes.replaced`. One that is forgotten must be empty before its disk may go."""


def replace_lost(cluster: Cluster, settings: Settings) -> Iterator[Step]:
    """A node that is here with a blank disk gets a new brick on it, in a new folder; and another one, if that
    is not known to have been done to its end."""
    volume = volume_of(cluster)
    for one, brick in each_brick(volume):
        if brick.online and brick.id not in cluster.notes.unproven:
            continue
        member = cluster.holder(brick)
        if volume is None or member is None or brick.online is None or not is_lost(cluster, brick):
            continue
        if unsafe := _why_not(cluster, volume, one, brick, onto=brick.node):
            yield Wait(f"to replace the lost brick of node {brick.node}: {unsafe}", alone=True)
            continue
        yield from _replace(cluster, volume, brick, f"{brick.host}:{member.place}")
        return


def replace_away(cluster: Cluster, settings: Settings) -> Iterator[Step]:
    """A node that stays away past its grace is replaced by the oldest node that waits.

    Should it come back, glusterd tells it that its brick is no longer the volume's: it waits from then
    on, and its old data stays where it is and is not served.
    """
    volume = volume_of(cluster)
    for one, brick in each_brick(volume):
        if volume is None or brick.online is not False or not is_overdue(cluster, brick):
            continue
        waiting = successors(cluster, volume, brick)
        if unsafe := _why_not(cluster, volume, one, brick) or lacks_room(cluster, volume, brick):
            yield Wait(
                f"to replace node {brick.node}, which is away, by node {waiting[0]}: {unsafe}", alone=True
            )
            continue
        (new,) = bricks_on(cluster, waiting[:1])
        yield from _replace(cluster, volume, brick, new)
        return


def successors(cluster: Cluster, volume: Volume, brick: Brick) -> list[int]:
    """Nodes that wait for a brick, those first that have room for a copy of this one."""
    return sorted(waiting_nodes(cluster, volume), key=lambda n: bool(why_no_room(cluster, volume, brick, n)))


def lacks_room(cluster: Cluster, volume: Volume, brick: Brick) -> str:
    """Why none of the nodes that wait has room for a copy of this brick; empty if one has, or none waits."""
    waiting = successors(cluster, volume, brick)
    return why_no_room(cluster, volume, brick, waiting[0]) if waiting else ""


def can_replace(cluster: Cluster, volume: Volume) -> bool:
    """A brick that was lost, or whose node stays away, could be replaced if no data was being moved."""
    still = replace(volume, rebalance=None, removal=None)
    return any(
        brick.online is False
        and (
            is_lost(cluster, brick) or (is_overdue(cluster, brick) and not lacks_room(cluster, still, brick))
        )
        and not _why_not(cluster, still, one, brick)
        for one, brick in each_brick(still)
    )


def _why_not(
    cluster: Cluster, volume: Volume, one: tuple[Brick, ...], brick: Brick, onto: int | None = None
) -> str:
    """Why the brick may not be replaced now. `onto`: the node of the new one, if it may be unfit for it;
    those that wait for a brick are fit."""
    if onto is not None and not guard.can_hold(cluster, onto):
        return f"the controller or claim of node {onto} is missing or being deleted"
    if rests(cluster, step := ReplaceBrick(volume.name, brick.id, "")):
        return f"glusterd refused that, {retry(cluster, step)}"
    return why_unsafe_to_replace(cluster, volume, one, brick)


def is_lost(cluster: Cluster, brick: Brick) -> bool:
    """Its node is here with a blank disk, or with an empty brick, and can take a new one."""
    member, peer = cluster.holder(brick), pool_of(cluster).peers.get(brick.host)
    if member is None or member.place is None or brick.id == f"{brick.host}:{member.place}":
        return False
    if brick.id not in member.lost | cluster.notes.unproven:
        return False
    # Its glusterd is told of the volume after it is let in: not before that.
    knows = member.state in (MemberState.JOINED, MemberState.DRAINING)
    return knows and (brick.node == cluster.me or (peer is not None and is_well(peer)))


def is_overdue(cluster: Cluster, brick: Brick) -> bool:
    """Its node stays away past its grace, and another waits that could take its place."""
    since, plan = away_since(cluster, brick.node or 0), cluster.plan
    if since is None or plan is None or plan.grace_seconds is None:
        return False
    over = cluster.at - since >= timedelta(seconds=plan.grace_seconds)
    return over and bool(waiting_nodes(cluster, volume_of(cluster)))


def move_off(cluster: Cluster, settings: Settings) -> Iterator[Step]:
    """A node that leaves alone, for its set stays, hands its brick to a wanted node that waits."""
    volume = volume_of(cluster)
    if volume is None or not (gone := cluster.leaving):
        return
    together = set(leaving_sets(cluster, volume))
    for one in (one for one in volume.sets if one not in together):
        for brick in one:
            if brick.node not in gone:
                continue
            waiting = successors(cluster, volume, brick)
            if not waiting:
                yield Wait(
                    f"to drain node {brick.node}: its set stays, so another node must take its place, and"
                    " none is free"
                )
            elif unsafe := (
                why_unsafe(cluster, volume)
                or _why_not(cluster, volume, one, brick)
                or lacks_room(cluster, volume, brick)
            ):
                # Not alone: the waiting nodes are for this brick, and not for growth.
                yield Wait(f"to move the brick of node {brick.node} to node {waiting[0]}: {unsafe}")
            else:
                (new,) = bricks_on(cluster, waiting[:1])
                yield from _replace(cluster, volume, brick, new)
            return


def _replace(cluster: Cluster, volume: Volume, brick: Brick, new: str) -> Iterator[Step]:
    """The new brick is healed by its set, so the data is spread as it was: nothing is to be moved."""
    unproven = cluster.notes.unproven & {b.id for b in volume.bricks}
    yield from guard.hold(cluster, [new])
    yield NoteUnproven(unproven | {new})  # and the old one: it may yet not be replaced
    yield NoteReplaced(_with_replaced(cluster, brick))
    yield ReplaceBrick(volume.name, brick.id, new)
    yield NoteUnproven(unproven - {brick.id})
    for other in volume.set_of(brick):
        if other != brick and other.node is not None and is_taken_as_right(cluster, other):
            yield SpendOverride(other.node)
    balanced = cluster.notes.balanced
    if brick.id in balanced:
        yield NoteBalanced(balanced - {brick.id} | {new})


def _with_replaced(cluster: Cluster, brick: Brick) -> frozenset[str]:
    noted = cluster.notes.replaced | {brick.id}
    by_age = sorted(
        (old for old in noted if old.startswith(f"{brick.host}:")), key=lambda old: (len(old), old)
    )
    return noted - set(by_age[:-MOST_REPLACED])
