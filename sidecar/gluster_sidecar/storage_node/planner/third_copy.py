"""Raises a volume from two copies to three, in the phases of `contract.third_copy`.

The phase is an option of the volume, so the bricks enforce it and each leader finds it.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from datetime import timedelta
from typing import Final

from gluster_sidecar.common.model import Cluster, Plan, Volume
from gluster_sidecar.contract.amounts import count
from gluster_sidecar.contract.settings import Settings
from gluster_sidecar.contract.third_copy import ARBITER, OPTION, Phase

from . import guard
from .actions import AddThirdCopies, NoteBalanced, NoteUnproven, SetOption, Step, Wait
from .capacity import why_no_room
from .expand import nodes_coming
from .queries import not_up, said_lost, the_bricks, the_nodes, volume_of
from .rebalance import LATE_CLIENTS
from .safety import why_unhealthy, why_unsafe
from .sets import bricks_on, waiting_nodes

FENCE_TIME: Final = timedelta(seconds=15)
"""A brick applies an option after the command has returned. One that takes longer than the ping timeout has
lost its clients anyway."""
_NEXT_PHASE: Final[dict[str, Phase]] = {Phase.HELD: Phase.FENCED, Phase.FENCED: Phase.FILLING}


def add_third_copies(cluster: Cluster, settings: Settings) -> Iterator[Step]:
    volume, plan, notes = volume_of(cluster), cluster.plan, cluster.notes
    if volume is None or volume.replica != 2 or plan is None or not plan.third_copy:
        return
    nodes = waiting_nodes(cluster, volume)[: len(volume.sets)]
    if why := _why_not(cluster, plan, volume, nodes):
        yield Wait(f"waiting to add the third copies: {why}", alone=True)
    elif volume.options.get(OPTION) != Phase.HELD:
        yield SetOption(
            volume.name, OPTION, Phase.HELD.value
        )  # an older node refuses it, and is rolled first
    else:
        bricks = bricks_on(cluster, by_zones(plan, volume, nodes))
        yield from guard.hold(cluster, bricks)
        yield NoteUnproven(notes.unproven.union(bricks))
        if notes.balanced >= volume.brick_ids:
            yield NoteBalanced(volume.brick_ids.union(bricks))
        yield AddThirdCopies(volume.name, bricks, plan.third_copy == ARBITER)
        yield NoteUnproven(frozenset())


def _why_not(cluster: Cluster, plan: Plan, volume: Volume, nodes: Sequence[int]) -> str:
    if len(plan.nodes) < (needed := 3 * len(volume.sets)):
        return f"the volume has {count(len(volume.sets), 'set', 'sets')}, so set nodeCount to {needed}"
    if coming := nodes_coming(cluster):
        return f"{the_nodes(coming)} must join the pool first"
    if len(nodes) < len(volume.sets):
        return f"each set needs a new storage node, and {len(nodes)} of {len(volume.sets)} are ready"
    pairs = zip(volume.sets, by_zones(plan, volume, nodes), strict=True)
    full = (why_no_room(cluster, volume, copies[0], node) for copies, node in pairs)
    return why_unsafe(cluster, volume) or ("" if plan.third_copy == ARBITER else next(filter(None, full), ""))


def by_zones(plan: Plan, volume: Volume, nodes: Sequence[int]) -> list[int]:
    """Returns a node for each set, so that the most sets gain a zone. It is a bipartite matching."""
    zones = [{plan.zone_of(brick.node) for brick in copies} for copies in volume.sets]
    set_of = dict[int, int]()

    def match(index: int, tried: set[int]) -> bool:
        for node in sorted(nodes, key=set_of.__contains__):
            if node not in tried and plan.zone_of(node) not in zones[index]:
                tried.add(node)
                if node not in set_of or match(set_of[node], tried):
                    set_of[node] = index
                    return True
        return False

    unmatched = [index for index in range(len(zones)) if not match(index, set())]
    set_of.update(zip([node for node in nodes if node not in set_of], unmatched, strict=True))
    return sorted(nodes, key=set_of.__getitem__)


def fill_third_copies(cluster: Cluster, settings: Settings) -> Iterator[Step]:
    """Opens the third bricks once no client can write past them, and counts them once they are in sync."""
    volume = volume_of(cluster)
    if volume is None or not (phase := volume.third_copy_phase):
        return
    if why := _why_phase_lasts(cluster, volume):
        yield Wait(f"waiting to fill the third copies: {why}", alone=True)
    else:
        yield SetOption(volume.name, OPTION, _NEXT_PHASE.get(phase, Phase.IN_SYNC).value)


def _why_phase_lasts(cluster: Cluster, volume: Volume) -> str:
    elapsed = cluster.at - (cluster.own.phase_since or cluster.at)
    match volume.third_copy_phase:
        case Phase.HELD:
            return "clients get a minute to learn of them" if elapsed < LATE_CLIENTS else ""
        case Phase.FENCED if elapsed < FENCE_TIME:
            return "the bricks drop clients that know only two copies"
        case Phase.FENCED:
            return _why_closed(cluster, volume)
        case _:
            return why_unhealthy(cluster, volume)


def _why_closed(cluster: Cluster, volume: Volume) -> str:
    """An old brick that is cut off may still serve clients that know only two copies."""
    old = tuple(brick for copies in volume.sets for brick in copies[:2] if not said_lost(cluster, brick))
    if down := not_up(old):
        return f"glusterd does not see {the_bricks(down)} running"
    if unproven := cluster.notes.unproven & {copies[2].id for copies in volume.sets}:
        return f"the command that added {the_bricks(unproven)} may not have finished"
    return ""
