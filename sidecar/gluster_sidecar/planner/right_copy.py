"""Which copies of a set are right where they differ after a power cut (law 12).

A copy that kept its power and is in sync has everything. If there is none, one copy must be chosen: GlusterFS
cannot merge a name that stands for different files. Each node decides by itself, from reports that arrive one
by one. So the choice rests on what cannot change while the nodes wait.
"""

from __future__ import annotations

from gluster_sidecar.model import Cluster, Member

from .look import is_ready


def right_copies(cluster: Cluster, me: Member, others: list[Member]) -> list[Member]:
    """None of them if that is not known."""
    noted = [member for member in (me, *others) if member.brick in cluster.notes.whole]
    kept = [member for member in noted if member.unclean is None and member.caught_up]
    return kept or _by_evidence(cluster, [me, *others]) or _by_notes(cluster, noted, others)


def cut_majority(copies: list[Member]) -> list[Member]:
    """The copies that wait after a power cut, if they are the majority of their set.

    Every synced write is then on one of them, which blames the copies that lack it.
    """
    cut = [member for member in copies if member.unclean]
    return cut if 2 * len(cut) > len(copies) else []


def accuses(one: Member, other: Member) -> bool:
    """By the marks on its disk or by its last report. A copy that it never reported on may be new and
    empty."""
    if one.node == other.node:
        return False
    reported = one.blames.get(other.brick)
    return reported is None or reported.blamed or bool(one.unclean and other.brick in one.unclean.blames)


def _by_evidence(cluster: Cluster, copies: list[Member]) -> list[Member]:
    """Needs no notes: a leader in another set takes all copies off them when it sees their bricks down."""
    cut = cut_majority(copies)
    if not cut:
        return []
    proven = [member for member in copies if not member.lost and member.brick not in cluster.notes.unproven]
    clear = [member for member in proven if not any(accuses(one, member) for one in cut)]
    kept = [m for m in clear if m.unclean is None and m.caught_up and is_ready(cluster.pod(m.node))]
    return kept or [member for member in _best(cut) if member in clear]


def _by_notes(cluster: Cluster, noted: list[Member], others: list[Member]) -> list[Member]:
    """For copies that accuse each other, as they do when the cut has undone the end of a heal."""
    # Who was behind before the cut is not asked, or nobody would be right while a disk is lost. But what is
    # noted may be old, and such a copy have everything by now.
    behind = [member for member in others if member not in noted and member.unclean is None]
    if any(is_ready(cluster.pod(member.node)) for member in behind) or not all(m.unclean for m in noted):
        return []
    return _best(noted)


def _best(cut: list[Member]) -> list[Member]:
    """The one that wins against each other, if there is one. A third report never reverses a pair."""
    return [one for one in cut if all(_rank(one, other) >= _rank(other, one) for other in cut)]


def _rank(one: Member, other: Member) -> tuple[bool, int, int]:
    """The copy with the latest change may have taken writes alone in the end."""
    return accuses(one, other), one.unclean.latest if one.unclean else 0, -one.node
