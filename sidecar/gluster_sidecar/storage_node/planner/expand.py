"""Creates the volume, sets its options, starts it, and expands it by complete replica sets."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from gluster_sidecar.common.model import Cluster, Member, Volume
from gluster_sidecar.contract import MemberState, volume_options
from gluster_sidecar.contract.settings import Settings

from . import guard
from .actions import (
    AddBricks,
    CreateVolume,
    NoteBalanced,
    NoteOptions,
    NoteUnproven,
    ResetOption,
    SetOption,
    SetOptions,
    StartVolume,
    Step,
    Wait,
)
from .engine import is_in_backoff
from .homes import awaits_marks
from .queries import connected_nodes, is_ready, pool_of, the_nodes, volume_of
from .safety import why_unsafe
from .sets import bricks_on, new_sets, nodes_joining, planned_settings, waiting_nodes


def create_volume(cluster: Cluster, settings: Settings) -> Iterator[Step]:
    """Creates the volume on the waiting nodes. It waits for the plan, because only the plan names the
    witnesses."""
    if pool_of(cluster).volume is not None or cluster.plan is None or not cluster.plan.is_read:
        return
    settings = planned_settings(cluster, settings)
    candidates = waiting_nodes(cluster, None) + waiting_nodes(cluster, None, witnesses=True)
    used = [n for n in candidates if _may_have_data(cluster.members[n], settings)]
    if used:
        yield Wait(
            f"a brick of an earlier volume, which no glusterd knows, is on the disk of {the_nodes(used)}: no"
            " volume is created before the disk is blank or the volume is known"
        )
    elif coming := nodes_about_to_join(cluster):
        yield Wait(f"waiting to create the volume: {the_nodes(coming)} must join the pool first")
    elif why := _why_unconnected(cluster, nodes := new_sets(cluster, None, settings.replication)):
        yield Wait(f"waiting to create the volume: {why}")
    elif bricks := bricks_on(cluster, nodes):
        yield from guard.hold(cluster, bricks)
        yield CreateVolume(settings.volume_name, settings.replication, bricks, settings.arbiter)
        yield NoteBalanced(frozenset(bricks))  # a new volume has no data to spread


def _why_unconnected(cluster: Cluster, new: Sequence[int]) -> str:
    """Returns why a peer would refuse bricks on these nodes; empty if none would.

    A probe connects only the leader, and each other peer follows in its own time. A refusal comes after the
    new nodes have marked their folders, which can then never be bricks.
    """
    for node in sorted(connected_nodes(cluster) & cluster.members.keys() - {cluster.me}):
        connected = cluster.members[node].connected
        if connected is not None and not connected.issuperset(new):
            return f"storage node {node} is not connected to {the_nodes(set(new) - connected)} yet"
    return ""


def _may_have_data(member: Member, settings: Settings) -> bool:
    """Whether files of another volume may be on the member's disk. A folder in which no brick ever ran has
    none: glusterd created it for a volume whose creation then failed."""
    if member.place is None or member.earlier is None:
        return member.place != f"{settings.disk}/brick"
    return bool(member.earlier)


def nodes_about_to_join(cluster: Cluster) -> list[int]:
    """Returns the nodes about to join the pool. Waiting for them saves a rebalance later."""
    return [
        node
        for node in sorted(cluster.wanted - {cluster.me})
        if is_ready(cluster.pod(node))
        and (member := cluster.members.get(node)) is not None
        and member.state in (MemberState.STARTING, MemberState.WAITING)
        and ((peer := pool_of(cluster).peers.get(cluster.host(node))) is None or peer.is_half_joined)
    ]


def set_options(cluster: Cluster, settings: Settings) -> Iterator[Step]:
    """Sets options before the volume starts, so that no client runs with other values. Resets options that
    the stack no longer asks for, and keeps those that an operator set by hand."""
    volume = volume_of(cluster)
    if volume is None or (volume.started and not volume.all_online):
        return
    plan, noted = cluster.plan, cluster.notes.options
    ours = volume_options.common(volume.counted_copies, arbiter=volume.arbiter)
    wanted = {**ours, **(plan.options if plan else {})}
    if plan is None or not plan.is_read:  # the desired options are unknown: keep those already set
        wanted = {key: value for key, value in wanted.items() if key not in noted}
    gone = withdrawn_options(cluster, volume)
    missing = tuple((key, value) for key, value in sorted(wanted.items()) if volume.options.get(key) != value)
    together = SetOptions(volume.name, missing)
    steps: list[Step] = [together]
    if len(missing) < 2 or is_in_backoff(cluster, together):  # try each alone to find the refused option
        steps = [SetOption(volume.name, *option) for option in missing]
    steps += [ResetOption(volume.name, key) for key in gone]
    due = [step for step in steps if not is_in_backoff(cluster, step)]
    kept = frozenset({*wanted, *gone}) if plan and plan.is_read else noted | wanted.keys()
    if kept != noted:
        yield NoteOptions(kept)
    yield from due


def withdrawn_options(cluster: Cluster, volume: Volume) -> list[str]:
    """Returns the keys of the options that were set for the stack, and that its plan no longer has."""
    plan = cluster.plan
    if plan is None or not plan.is_read:
        return []
    wanted = volume_options.common(volume.counted_copies, arbiter=volume.arbiter).keys() | plan.options.keys()
    return sorted((cluster.notes.options - wanted) & volume.options.keys())


def start_volume(cluster: Cluster, settings: Settings) -> Iterator[Step]:
    volume = volume_of(cluster)
    if volume and not volume.started:
        yield StartVolume(volume.name)


def expand(cluster: Cluster, settings: Settings) -> Iterator[Step]:
    """Adds bricks on the waiting nodes, in complete replica sets."""
    volume = volume_of(cluster)
    if volume is None or not (joining := nodes_joining(cluster, volume, settings)):
        return
    if why_unsafe(cluster, volume, heals_matter=False):
        return
    if why := _why_unconnected(cluster, joining):
        yield Wait(f"waiting to add bricks: {why}", alone=True)
        return
    if awaits_marks(cluster, volume, joining):
        yield Wait("waiting to add bricks: the PVCs get their homes first, so that no file moves", alone=True)
        return
    bricks = bricks_on(cluster, joining)
    if cluster.notes.unproven & set(bricks):  # left over from a refused replacement
        yield NoteUnproven(cluster.notes.unproven - set(bricks))
    yield from guard.hold(cluster, bricks)
    yield AddBricks(volume.name, bricks)
