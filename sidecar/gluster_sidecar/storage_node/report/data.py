"""What the state of the replica sets means for whoever uses the volume. Pure."""

from __future__ import annotations

from gluster_sidecar.common.formats.data_state import DataState
from gluster_sidecar.common.model import Cluster, Volume
from gluster_sidecar.common.model.disk_usage import is_full
from gluster_sidecar.storage_node.planner.lost_sets import is_volume_lost, lost_sets

from .replicas import CopyState, is_available, quorum, replica


def set_states(cluster: Cluster) -> tuple[DataState | None, ...]:
    """Returns the state of each replica set, or a single one that stands for all. None is not known."""
    if cluster.notes.is_recovering or is_volume_lost(cluster):
        return (DataState.UNAVAILABLE,)
    if (volume := cluster.volume) is None:
        return (None,)
    lost, full = lost_sets(cluster, volume), full_sets(cluster, volume)
    return tuple(
        DataState.UNAVAILABLE if number in lost else _set_state(cluster, volume, number, number in full)
        for number in range(1, len(volume.sets) + 1)
    )


def _set_state(cluster: Cluster, volume: Volume, number: int, lacks_room: bool) -> DataState | None:
    if not volume.started or not volume.detailed:
        return None
    bricks = volume.sets[number - 1]
    state = {brick: replica(cluster, volume, bricks, brick).state for brick in bricks}
    if is_available([*state.values()], quorum(volume)) is False:
        return DataState.UNAVAILABLE
    if lacks_room:
        return DataState.FULL
    if volume.split_brain:  # not all files can be read, and the affected claims get their own Events
        return None
    copies = [state[brick] for brick in volume.contents[number - 1]]
    in_sync, enough = copies.count(CopyState.IN_SYNC), min(2, len(copies))
    if in_sync + copies.count(CopyState.UNKNOWN) < enough:
        return DataState.DEGRADED
    return DataState.WELL if in_sync >= enough else None


def full_sets(cluster: Cluster, volume: Volume) -> tuple[int, ...]:
    """Numbers of the sets in which no disk with content has room."""
    found = []
    for number, one in enumerate(volume.contents, start=1):
        members = [cluster.member_of(brick) for brick in one]
        full = [
            m is not None and (is_full(m.used, m.free) or is_full(m.inodes_used, m.inodes_free))
            for m in members
        ]
        found += [number] if all(full) else []
    return tuple(found)
