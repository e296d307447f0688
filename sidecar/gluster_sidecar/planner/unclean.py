"""Decides which nodes mark and which wait after a power cut (law 12). `right_copy` picks the right copy."""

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
"""The longest that glusterd waits for any node. A release without this protocol never answers."""


def copies(cluster: Cluster) -> tuple[Member, list[Member]] | None:
    """Returns this node and the other members of its set; None if it has no brick. Uses their last reports on
    each other, because glusterd may be down on all of them."""
    me = cluster.members.get(cluster.me)
    if me is None or not me.brick or cluster.own.lost:
        return None
    # This node's last report may predate the power cut.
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
    # If each node leaves the marking to another, one does not know yet that the other lost power.
    return silent if silent or told or late else [other.node for other in living]


def _went_earlier(cluster: Cluster, node: int) -> bool:
    """Whether the node has been away for `GONE_AFTER`. Uses the leader's note, because this sidecar has just
    started. This entire module needs synchronized clocks (`daemon.marking.MARGIN_SECONDS`)."""
    return cluster.at - cluster.notes.away.get(node, cluster.at) >= GONE_AFTER


def may_start(cluster: Cluster) -> bool:
    """Whether this node waits for no other and has marked what others lack, which it cannot do later."""
    waited = cluster.at - (cluster.own.unclean_since or cluster.at)
    busy = cluster.own.unclean is not None and to_mark(cluster) and waited < LONGEST
    return not busy and not awaited(cluster)


def to_mark(cluster: Cluster) -> tuple[Marking, ...]:
    """Returns the markings that this node's brick still needs after a power cut in its set."""
    found = copies(cluster)
    if found is None or _is_booting(cluster) or not any(member.unclean for member in (found[0], *found[1])):
        return ()
    return tuple(one for one in _markings(cluster, *found) if one.unclean.life not in cluster.own.marked)


def _is_booting(cluster: Cluster) -> bool:
    """Whether this node's daemon has yet to report if it lost power too."""
    return cluster.own.was_cut is None and not cluster.own.problem


def _markings(cluster: Cluster, me: Member, others: list[Member]) -> Iterator[Marking]:
    right, its_set = right_copies(cluster, me, others), in_set(cluster, [me, *others])
    for other in others:
        if other.unclean and (standing := _standing(cluster, me, other, right, its_set)):
            yield Marking(other.unclean, me.brick, (other.brick,), standing)
    # The cut may have undone the marks against a copy that was behind. That copy waits for no new marks.
    rest = tuple(copy.brick for copy in its_set if copy.unclean is None)
    if me.unclean and latest(me) and me in right and rest and is_majority_cut(its_set):
        yield Marking(me.unclean, me.brick, rest, Standing.CHOSEN)


def _standing(
    cluster: Cluster, me: Member, cut: Member, right: list[Member], its_set: list[Member]
) -> Standing | None:
    """Returns how this node's copy compares with `cut`, which lost power; None if it marks nothing."""
    if me in right:
        return Standing.CHOSEN if me.unclean else Standing.SURVIVOR
    # With two copies, the running one may be accepting writes alone.
    can_give_way = len(its_set) > 2 and me in its_set and latest(cut) > 0
    if cut.unclean and any(one.marked.get(cut.unclean.life) is Marked.RIGHT for one in its_set):
        return None  # another copy has overruled that one
    if right:
        may_have_more = latest(me) > latest(cut) if me.unclean else is_majority_cut(its_set)
        return Standing.BEHIND if can_give_way and cut in right and may_have_more else None
    if can_give_way and not (me.unclean or me.caught_up) and accuses(cut, me) and not accuses(me, cut):
        return Standing.BEHIND  # a merge would spoil the choice that follows when the next copy is back
    # A copy that has restarted after its own power cut proves nothing until it is in sync.
    return None if cluster.own.was_cut and not (me.unclean or me.caught_up) else Standing.UNKNOWN


def marked(cluster: Cluster) -> dict[str, Marked]:
    """Returns the `Unclean.life` of each copy that needs no further marks from this node, and why.

    A completed marking is final, because the copies have changed since.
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
    """Returns the bricks that marked what this copy lost. This node withdraws its marks against them."""
    found, unclean = copies(cluster), cluster.own.unclean
    # A replaced brick's marks are the only record of the writes that no other copy has.
    if found is None or unclean is None or found[0] not in in_set(cluster, [found[0], *found[1]]):
        return []
    # If two copies each claimed to be right and both withdrew their marks, they would differ unnoticed.
    return [
        other.brick
        for other in found[1]
        if other.marked.get(unclean.life) is Marked.RIGHT
        and not (other.unclean and cluster.own.marked.get(other.unclean.life) is Marked.RIGHT)
    ]
