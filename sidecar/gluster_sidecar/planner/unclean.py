"""After a power cut: which copies are right where they differ, and who waits for whom (law 12).

A copy that kept its power and is in sync has everything. If all lost their power, one of them must be right,
for a name that stands for different files cannot be joined: the one whose last change is the latest, for it
may have taken writes alone in the end. What an fsync covered, all have.
"""

from __future__ import annotations

from dataclasses import replace
from datetime import timedelta
from typing import Final

from gluster_sidecar.contract import Marked
from gluster_sidecar.model import Cluster, Marking, Member

from .look import GONE_AFTER, is_ready

PATIENCE: Final = timedelta(minutes=3)
"""How long a glusterd waits for a copy whose node is not Ready: it may have lost power, too, or be gone for
good. One whose node is Ready has work to do, and is waited for longer."""
LONGEST: Final = timedelta(minutes=10)
"""How long a glusterd waits for anybody: a release that does not know of this never answers."""


def copies(cluster: Cluster) -> tuple[Member, list[Member]] | None:
    """This node, and who holds the other bricks of its set: by what they said last of each other, for the
    glusterd of all of them may be down. None if it has no brick."""
    me = cluster.members.get(cluster.me)
    if me is None or not me.brick or cluster.own.lost:
        return None
    # What it last said of itself may be of before the cut.
    me = replace(me, unclean=cluster.own.unclean, caught_up="" if cluster.own.unclean else me.caught_up)
    others = [other for other in cluster.members.values() if other.brick and other.node != me.node]
    return me, [o for o in others if o.brick in me.blames or me.brick in o.blames]


def awaited(cluster: Cluster) -> list[int]:
    """Nodes that this node's glusterd waits for; none if its machine was stopped cleanly."""
    unclean, found = cluster.own.unclean, copies(cluster)
    if unclean is None or found is None:
        return []
    me, others = found
    waited = cluster.at - (cluster.own.unclean_since or cluster.at)
    late = waited >= PATIENCE
    living = [
        other
        for other in others
        if (is_ready(cluster.pod(other.node)) or not late)
        and waited < LONGEST
        and not (other.lost or _went_earlier(cluster, other.node))
    ]
    silent = [other.node for other in living if unclean.life not in other.marked]
    said = {other.marked.get(unclean.life) for other in others}
    told = me in _right(cluster, me, others) or bool(said & {Marked.RIGHT, Marked.JOINED})
    # Where each leaves it to another, one of them has not heard yet that the other lost its power.
    return silent if silent or told or late else [other.node for other in living]


def _went_earlier(cluster: Cluster, node: int) -> bool:
    """By the leader's note, for this sidecar has only just started. All of this module needs clocks that
    agree (`daemon.marking.MARGIN_SECONDS`)."""
    return cluster.at - cluster.notes.away.get(node, cluster.at) >= GONE_AFTER


def may_start(cluster: Cluster) -> bool:
    """This node's glusterd waits for nobody, and has told others what they lack, which it cannot do later."""
    waited = cluster.at - (cluster.own.unclean_since or cluster.at)
    busy = cluster.own.unclean is not None and to_mark(cluster) and waited < LONGEST
    return not busy and not awaited(cluster)


def to_mark(cluster: Cluster) -> tuple[Marking, ...]:
    """What this node's brick has yet to be marked with, for copies whose machines lost power."""
    found = copies(cluster)
    if found is None:
        return ()
    me, others = found
    # Once it has started after a cut of its own, what it has tells nothing until it is in sync.
    late = cluster.own.was_cut and not (me.unclean or me.caught_up)
    right = _right(cluster, me, others)
    if late or (right and me not in right):
        return ()
    cut = [(other.unclean, other.brick) for other in others if other.unclean]
    return tuple(
        Marking(unclean, me.brick, brick, is_right=bool(right))
        for unclean, brick in cut
        if unclean.life not in cluster.own.marked
    )


def marked(cluster: Cluster) -> dict[str, Marked]:
    """`Unclean.life` of each copy that needs no mark from this node any more, and why.

    What was marked stands: the copies no longer are what they were.
    """
    _, others = copies(cluster) or (None, [])
    asked = {other.unclean.life for other in others if other.unclean}
    left = asked - {marking.unclean.life for marking in to_mark(cluster)}
    return {life: cluster.own.marked.get(life, Marked.BY_OTHERS) for life in left}


def other_is_right(cluster: Cluster) -> bool:
    """Where the copies differ, this node's, which lost power, is not right."""
    found, unclean = copies(cluster), cluster.own.unclean
    said = {other.marked.get(unclean.life) for other in found[1]} if found and unclean else set()
    # The marks of a brick that was replaced are all that tells which writes only it has.
    return Marked.RIGHT in said and not (found and _was_replaced(cluster, *found))


def _was_replaced(cluster: Cluster, me: Member, others: list[Member]) -> bool:
    return me.brick in cluster.notes.replaced and not any(me.brick in other.blames for other in others)


def _right(cluster: Cluster, me: Member, others: list[Member]) -> list[Member]:
    """The copies that are right where they differ; none if that is not known."""
    whole = [member for member in (me, *others) if member.brick in cluster.notes.whole]
    if kept := [member for member in whole if member.unclean is None and member.caught_up]:
        return kept
    # Who was behind before the cut is not asked, or nobody would be right while a disk is lost. But what is
    # noted may be old, and such a copy have everything by now.
    behind = [member for member in others if member not in whole and member.unclean is None]
    if any(is_ready(cluster.pod(member.node)) for member in behind) or not all(m.unclean for m in whole):
        return []
    return sorted(whole, key=lambda one: (-one.unclean.latest if one.unclean else 0, one.node))[:1]
