"""Switches the homes of PVCs on, and releases those that the CSI controller names: see `contract.homes`."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from datetime import timedelta
from typing import Final

from gluster_sidecar.common.model import Brick, Cluster, TaskState, Volume
from gluster_sidecar.contract.homes import BEGIN, OPTION, released_groups, releasing
from gluster_sidecar.contract.settings import Settings

from .actions import NoteBalanced, NoteRebalance, SetOption, Step, StopRebalance
from .capacity import why_data_does_not_fit
from .queries import volume_of
from .sets import leaving_sets

MARKING_TIME: Final = timedelta(minutes=10)
"""How long the first growth waits for the marks. It is half of what `pulumi up` waits for a new node."""


def begin_homes(cluster: Cluster, settings: Settings) -> Iterator[Step]:
    """A new volume has homes from its start. An older one gets them when that refuses no client, and not
    while the plan keeps the way back to the former release open."""
    volume, request, plan = volume_of(cluster), cluster.homes, cluster.plan
    if volume is None or request is None or plan is None or not plan.is_read or OPTION in volume.options:
        return
    is_new = not (volume.started or cluster.notes.in_sync)
    is_upgraded = request.can_begin and volume.all_online and not any(map(cluster.outdated, cluster.pods))
    if is_new or (is_upgraded and not plan.holds_op_version):
        yield SetOption(volume.name, OPTION, BEGIN)


def release_homes(cluster: Cluster, settings: Settings) -> Iterator[Step]:
    """Names the groups in the option, and makes a new rebalance due, unless a removal will move the files.
    A spread PVC needs all replica sets, so none is released while one is down."""
    volume, request = volume_of(cluster), cluster.homes
    if volume is None or request is None or not (option := volume.options.get(OPTION)):
        return
    named, is_alone = released_groups(option), len(volume.sets) == 1
    if not all(2 * sum(brick.online is True for brick in copies) > len(copies) for copies in volume.sets):
        return
    if is_alone and named:  # after a shrink, these groups get a home again
        yield SetOption(volume.name, OPTION, releasing(option, ()))
    elif not is_alone and not named.issuperset(request.releases):
        if not leaving_sets(cluster, volume):
            yield NoteBalanced(frozenset())
            yield NoteRebalance(frozenset(), "")
        if volume.rebalance and volume.rebalance.state is TaskState.RUNNING:  # it may have passed them
            yield StopRebalance(volume.name)
        yield SetOption(volume.name, OPTION, releasing(option, request.releases))


def is_releasing(cluster: Cluster) -> bool:
    return cluster.homes is not None and bool(cluster.homes.releases)


def bricks_to_clear(cluster: Cluster) -> frozenset[str]:
    """Returns the value of `StatusKey.LEAVING`. A release is final, so it waits until the data would fit."""
    volume = cluster.volume
    if volume is None or len(sets := leaving_sets(cluster, volume)) in (0, len(volume.sets)):
        return frozenset()
    if volume.removal is None and why_data_does_not_fit(cluster, volume, sets):
        return frozenset()
    return frozenset(brick.id for copies in sets for brick in copies)


def may_have_homes(cluster: Cluster, volume: Volume, sets: Sequence[Sequence[Brick]]) -> bool:
    if cluster.homes is None or OPTION not in volume.options:
        return False
    return not cluster.homes.cleared.issuperset(brick.id for copies in sets for brick in copies)


def awaits_marks(cluster: Cluster, volume: Volume, joining: Sequence[int]) -> bool:
    """Whether the first growth waits for the PVCs to get their homes. Afterwards they would stay spread."""
    if len(volume.sets) > 1 or cluster.homes is None or cluster.homes.are_marked:
        return False
    if cluster.plan and cluster.plan.holds_op_version and OPTION not in volume.options:
        return False
    pods = filter(None, map(cluster.pod, joining))
    return cluster.at - min((pod.created for pod in pods), default=cluster.at) < MARKING_TIME
