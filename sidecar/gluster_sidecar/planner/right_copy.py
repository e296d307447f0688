"""Which copies of a set are right where they differ after a power cut (law 12).

A copy that kept its power and is in sync has everything. If there is none, one copy must be chosen: GlusterFS
cannot merge a name that stands for different files. It is the one with the latest change among those that
were in sync, because it may have taken writes without the others in the end. All of them have what an fsync
covered before that.
"""

from __future__ import annotations

from gluster_sidecar.contract import Marked
from gluster_sidecar.model import Blame, Cluster, Member

from .look import is_ready


def right_copies(cluster: Cluster, me: Member, others: list[Member]) -> list[Member]:
    """Returns the copies that are right; empty if that is unknown."""
    # The choice stands, also when the chosen copy has started and the others still wait.
    if me.unclean and (told := [o for o in others if o.marked.get(me.unclean.life) is Marked.RIGHT]):
        return told
    noted = [member for member in (me, *others) if member.brick in cluster.notes.whole]
    its_set = in_set(cluster, [me, *others])
    kept = [member for member in noted if _survived(member, its_set)]
    return kept or _by_notes(cluster, noted, others) or _by_reports(cluster, its_set)


def in_set(cluster: Cluster, copies: list[Member]) -> list[Member]:
    """Filters out replaced nodes, whose last report still names the set."""
    return [
        copy
        for copy in copies
        if copy.brick not in cluster.notes.replaced or any(copy.brick in other.blames for other in copies)
    ]


def is_majority_cut(copies: list[Member]) -> bool:
    """Whether most copies of the set wait after a power cut. The set then accepts no writes, and those copies
    have every synced write."""
    return 2 * sum(copy.unclean is not None for copy in copies) > len(copies)


def accuses(one: Member, other: Member) -> bool:
    """Whether `one` blames `other` in its last report, which stays valid while its brick is down."""
    return other.brick in one.blames and one.blames[other.brick].blamed


def latest(copy: Member) -> int:
    """`Unclean.latest`; 0 for an arbiter, and for a copy that kept its power or has no recent change."""
    return copy.unclean.latest if copy.unclean else 0


def _survived(copy: Member, copies: list[Member]) -> bool:
    """Whether it kept its power and is in sync. Reports miss the last seconds before a cut, so the disks
    count too. With two copies they do not: the cut may have brought old marks back, and no third copy
    decides."""
    is_blamed = len(copies) > 2 and any(one.unclean and copy.brick in one.unclean.blames for one in copies)
    return copy.unclean is None and bool(copy.caught_up) and not is_blamed


def _by_notes(cluster: Cluster, noted: list[Member], others: list[Member]) -> list[Member]:
    # Ignore a copy that was behind, or no copy would be right while a disk is lost. But the notes may be
    # stale, and such a copy may be in sync by now.
    behind = [member for member in others if member not in noted and member.unclean is None]
    if any(is_ready(cluster.pod(member.node)) for member in behind) or not all(m.unclean for m in noted):
        return []
    return _newest(noted)


def _by_reports(cluster: Cluster, copies: list[Member]) -> list[Member]:
    """Chooses by the nodes' reports: a leader that kept its power drops down bricks from its notes."""
    if not is_majority_cut(copies):
        return []
    clear = [copy for copy in copies if _was_in_sync(cluster, copy, copies)]
    if kept := [m for m in clear if _survived(m, copies) and is_ready(cluster.pod(m.node))]:
        return kept
    # Half of the copies can have acknowledged a later write that no report names yet.
    return [
        chosen
        for chosen in _newest([copy for copy in clear if latest(copy)])
        if 2 * sum(latest(other) > latest(chosen) for other in copies) < len(copies)
    ]


def _was_in_sync(cluster: Cluster, copy: Member, copies: list[Member]) -> bool:
    """Whether no copy blames it and a majority has cleared its last process. A new, empty brick has no such
    majority."""
    if copy.lost or copy.brick in cluster.notes.unproven or any(accuses(other, copy) for other in copies):
        return False
    clears = sum(other.blames.get(copy.brick) == Blame(copy.process, blamed=False) for other in copies)
    return 2 * (1 + clears) > len(copies)


def _newest(copies: list[Member]) -> list[Member]:
    return sorted(copies, key=lambda copy: (-latest(copy), copy.node))[:1]
