"""After a power cut: who marks what, and who waits for whom (law 12). `right_copy` says who is right."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace
from datetime import timedelta
from typing import Final

from gluster_sidecar.contract import Marked
from gluster_sidecar.model import Cluster, Marking, Member, Standing

from .look import GONE_AFTER, is_ready
from .right_copy import accuses, in_set, is_majority_cut, latest, right_copies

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
    was_chosen = Marked.RIGHT in cluster.own.marked.values() and not any(other.unclean for other in others)
    told = was_chosen or me in right_copies(cluster, me, others) or bool(said & {Marked.RIGHT, Marked.JOINED})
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
    """What this node's brick has yet to be marked with, after a power cut in its set."""
    found = copies(cluster)
    if found is None or _is_booting(cluster) or not any(member.unclean for member in (found[0], *found[1])):
        return ()
    return tuple(one for one in _markings(cluster, *found) if one.unclean.life not in cluster.own.marked)


def _is_booting(cluster: Cluster) -> bool:
    """This node's daemon has yet to say whether it lost power too."""
    return cluster.own.was_cut is None and not cluster.own.problem


def _markings(cluster: Cluster, me: Member, others: list[Member]) -> Iterator[Marking]:
    right, its_set = right_copies(cluster, me, others), in_set(cluster, [me, *others])
    for other in others:
        if other.unclean and (standing := _standing(cluster, me, other, right, its_set)):
            yield Marking(other.unclean, me.brick, (other.brick,), standing)
    # The cut may have undone the marks against a copy that was behind, and that does not wait for new ones.
    rest = tuple(copy.brick for copy in its_set if copy.unclean is None)
    if me.unclean and latest(me) and me in right and rest and is_majority_cut(its_set):
        yield Marking(me.unclean, me.brick, rest, Standing.CHOSEN)


def _standing(
    cluster: Cluster, me: Member, cut: Member, right: list[Member], its_set: list[Member]
) -> Standing | None:
    """Of this node's copy beside one that lost power; None: it marks nothing."""
    if me in right:
        return Standing.CHOSEN if me.unclean else Standing.SURVIVOR
    # Of two copies, one that runs may be taking writes alone.
    can_give_way = len(its_set) > 2 and me in its_set and latest(cut) > 0
    if cut.unclean and any(one.marked.get(cut.unclean.life) is Marked.RIGHT for one in its_set):
        return None  # another copy has overruled that one
    if right:
        may_have_more = latest(me) > latest(cut) if me.unclean else is_majority_cut(its_set)
        return Standing.BEHIND if can_give_way and cut in right and may_have_more else None
    if can_give_way and not (me.unclean or me.caught_up) and accuses(cut, me) and not accuses(me, cut):
        return Standing.BEHIND  # a merge would spoil the choice that follows when the next copy is back
    # Once it has started after a cut of its own, what it has tells nothing until it is in sync.
    return None if cluster.own.was_cut and not (me.unclean or me.caught_up) else Standing.UNKNOWN


def marked(cluster: Cluster) -> dict[str, Marked]:
    """`Unclean.life` of each copy that needs no mark from this node any more, and why.

    What was marked stands: the copies no longer are what they were.
    """
    _, others = copies(cluster) or (None, [])
    asked = {other.unclean.life for other in others if other.unclean}
    pending = {marking.unclean.life for marking in to_mark(cluster)}
    # A copy that started now would have quorum together with one that is not marked yet.
    if pending - asked or _is_booting(cluster):
        return {}
    left = asked - pending
    return {life: cluster.own.marked.get(life, Marked.BY_OTHERS) for life in left}


def right_bricks(cluster: Cluster) -> list[str]:
    """Those that have marked what this node's copy lost. It withdraws its own marks against them."""
    found, unclean = copies(cluster), cluster.own.unclean
    # The marks of a brick that was replaced are all that tells which writes only it has.
    if found is None or unclean is None or found[0] not in in_set(cluster, [found[0], *found[1]]):
        return []
    # If each of two took itself for right and both withdrew their marks, they would differ unnoticed.
    return [
        other.brick
        for other in found[1]
        if other.marked.get(unclean.life) is Marked.RIGHT
        and not (other.unclean and cluster.own.marked.get(other.unclean.life) is Marked.RIGHT)
    ]
