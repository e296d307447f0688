"""Frees the room of the snapshots that backups have left behind, when something else needs it.

They only speed up the next backup. A deleted PVC is never purged before its time.
"""

from __future__ import annotations

import logging
import os
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from typing import Final

from gluster_sidecar.claims.provisioner import Provisioner
from gluster_sidecar.claims.store import homes
from gluster_sidecar.claims.store.bricks import Bricks, Room
from gluster_sidecar.claims.store.meter import Meter
from gluster_sidecar.claims.store.records import Record

from . import room_requests, trash, workplaces
from .volume import NO_LIMIT

log = logging.getLogger(__name__)

LOW: Final = 0.10
"""Writes to static PVCs cannot be made to wait, so snapshots go while less than this share is free."""
MOST_MARGIN: Final = 1 << 30


class Purger:
    """One thread calls `round`. `purge` gets a snapshot, and why it must go."""

    def __init__(self, provisioner: Provisioner, purge: Callable[[Record, str], None]) -> None:
        self._provisioner, self._purge, self._root = provisioner, purge, provisioner.store.root
        self._scratch, self._bricks = self._root / workplaces.FOLDER, Bricks(self._root)

    def round(self, claims: Sequence[Record]) -> dict[str, int]:
        """Returns the usage beyond which a PVC's writes must wait, for those that can get there."""
        with _logging_errors("Jobs"):
            self._offer()
        records = self._provisioner.store.all()
        snapshots = trash.expendable(records)
        is_freeing = bool(trash.being_removed(records) - self._provisioner.unremoved)
        if not (snapshots or is_freeing):
            return {}
        least = min(map(allowance, self._rooms()))
        used, waiting = self._read_meters([claim for claim in claims if claim.size > least])
        rooms = self._rooms()  # after the meters, or the writes in between would count as room
        if not is_freeing:  # the room that is coming may suffice
            if waiter := waiting or self._waiting_job(rooms):
                self._free(snapshots, f"{waiter} needs its space")
            elif self._is_low(rooms):
                self._free(snapshots[:1], "space or inodes are low")
        least = min(map(allowance, rooms))  # a file must fit on one set, so the fullest counts
        return {
            claim.id: max(1, usage + least) for claim, usage in used.items() if usage + least < claim.size
        }

    def _rooms(self) -> list[Room]:
        """Of the replica sets that are up."""
        return [each.room for each in homes.sets(self._root) if each.room] or self._bricks.rooms()

    def _offer(self) -> None:
        """Prepares for the Jobs' requests while the disks still have room for that."""
        if room_requests.read_answerer(self._root) is not room_requests.Answerer.CONTROLLER:
            room_requests.write_answerer(self._root, room_requests.Answerer.CONTROLLER)
        if not Meter(self._scratch).terms().limit:
            self._scratch.mkdir(0o700, exist_ok=True)
            Meter(self._scratch).set(limit=NO_LIMIT)

    def _read_meters(self, claims: Sequence[Record]) -> tuple[dict[Record, int], str]:
        """Returns each PVC's usage, and describes a write that waits."""
        used, waiting = {}, ""
        for claim in claims:
            with _logging_errors(claim.id):
                meter = Meter(self._root / claim.id)
                used[claim] = meter.used()
                if meter.take_wanted():
                    waiting = f"a write to PVC {claim.title or claim.id}"
        return used, waiting

    def _waiting_job(self, rooms: Sequence[Room]) -> str:
        with _logging_errors("Jobs"):
            if max(room_requests.pending(self._scratch), default=0) > trash.writable(rooms):
                return "a restore"
        return ""

    def _is_low(self, rooms: Sequence[Room]) -> bool:
        volume = os.statvfs(self._root)
        return any(room.free < LOW * room.size for room in (*rooms, Room(volume.f_files, volume.f_ffree)))

    def _free(self, snapshots: Sequence[Record], cause: str) -> None:
        """The scratch files of killed Jobs go first."""
        if workplaces.retire_dead(self._scratch) and workplaces.FOLDER not in self._provisioner.unremoved:
            return
        for snapshot in snapshots:
            self._purge(snapshot, cause)


def allowance(room: Room) -> int:
    """How much a PVC may write before the next round."""
    margin = min(trash.RESERVE * room.size, MOST_MARGIN)
    return max(trash.spare(room), room.free // 2) if room.free > margin else 0


@contextmanager
def _logging_errors(whom: str) -> Iterator[None]:
    try:
        yield
    except OSError as error:
        log.warning("cannot make room for %s: %s", whom, error)
