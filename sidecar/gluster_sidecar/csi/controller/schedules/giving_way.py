"""Chooses the scheduled snapshots that are deleted early to free room. Pure."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Collection, Iterable, Mapping, Sequence
from typing import Final

from gluster_sidecar.claims.store.records import Record
from gluster_sidecar.contract.claims import State

from .room import GIVE_WAY, LAST_RESORT, Headroom
from .snapshots import Snapshot

WORTHWHILE: Final = 0.1
"""Snapshots share their files, so they may free next to nothing. They stay unless together they would add
this much to what is free."""


def next_to_go(
    ready: Mapping[str, Sequence[Snapshot]],
    needed: Collection[str],
    records: Iterable[Record],
    headroom: Headroom,
) -> list[Snapshot]:
    """Returns the oldest of each PVC whose snapshots hold at least the average. `ready` has them by volume
    handle, the oldest first."""
    stored = defaultdict[str, list[Record]](list)
    for record in records:
        if record.is_snapshot and record.state is State.READY:
            stored[record.origin].append(record)
    free = {volume: headroom.free_share(volume) for volume in ready}
    for limit, end in ((GIVE_WAY, -1), (LAST_RESORT, None)):
        spare = {
            volume: unneeded
            for volume, own in ready.items()
            if free[volume] < limit and (unneeded := [one for one in own[:end] if one.title not in needed])
        }
        gains = {volume: _freed(stored[volume], {one.title for one in own}) for volume, own in spare.items()}
        total, size = sum(gains.values()), min(room.size for room in headroom.rooms)
        if chosen := [
            spare[volume][0]
            for volume, gain in gains.items()
            if gain * len(gains) >= total > WORTHWHILE * free[volume] * size
        ]:
            return sorted(chosen, key=lambda snapshot: snapshot.taken)
    return []


def _freed(snapshots: Sequence[Record], titles: Collection[str]) -> int:
    return _held(snapshots) - _held([one for one in snapshots if one.title not in titles])


def _held(snapshots: Sequence[Record]) -> int:
    """Returns the room that these snapshots would take if there were no others."""
    ids = {one.id for one in snapshots}
    shared = (next((amount for other, amount in one.shares if other in ids), 0) for one in snapshots)
    return sum(one.copied for one in snapshots) - sum(shared)
