"""Tells a Job how much it can write, and gets it the room that the trash takes. Functions raise OSError."""

from __future__ import annotations

import os
import time
from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from typing import Final, Protocol

from gluster_sidecar.contract.amounts import size
from gluster_sidecar.contract.claims import DATA, State

from . import records, room_requests, trash, tree
from .bricks import Bricks, Room
from .meter import Meter
from .records import Damaged, Record
from .store import Store

POLL_SECONDS: Final = 0.2
BRICK_SECONDS: Final = 10.0
PATIENCE_SECONDS: Final = 60.0
"""How long a Job waits while no room is freed."""


class Volume(Protocol):
    """The folders of a `volume.Volume`, which itself asks for room."""

    @property
    def root(self) -> Path: ...
    @property
    def hidden(self) -> Path: ...
    @property
    def scratch(self) -> Path: ...


@dataclass(frozen=True, slots=True)
class Available:
    free: int
    """The bytes of new files that fit now. A single file must also fit on its replica set."""
    trash: int
    """An estimate of the bytes that `make_room` can add. It takes the trash to be spread like all files, and
    counts the holes of sparse files."""


def available(volume: Volume) -> Available:
    """Writes nothing."""
    rooms = _rooms(volume)
    free = trash.writable(rooms)
    if (policy := room_requests.read_policy(volume.hidden)) is None:
        return Available(free, 0)
    held = _expendable_bytes(volume, policy.keeps_trash)
    used = max(1, sum(room.size - room.free for room in rooms))
    freed = {index: min(held, used) * (room.size - room.free) // used for index, room in enumerate(rooms)}
    return Available(free, trash.writable(rooms, trash.Amounts(freed)) - free)


def make_room(volume: Volume, needed: int, say: Callable[[str], None]) -> None:
    """Returns when `needed` bytes are free, or when no more room comes."""
    if _free(volume) >= needed or (policy := room_requests.read_policy(volume.hidden)) is None:
        return
    if policy.is_delegated:
        _purge(volume, needed, policy.keeps_trash, say)
    elif _may_suffice(_expendable_bytes(volume, policy.keeps_trash), _rooms(volume), needed):
        say(f"Waiting for the controller to make room for {size(needed)} by purging trash")
        with room_requests.requesting(volume.scratch, needed):
            _wait(volume, needed)


def delegate_to_jobs(volume: Volume) -> None:
    """For a recovery: lets `make_room` purge by the controller's rules, until the controller is back."""
    if policy := room_requests.read_policy(volume.hidden):
        room_requests.write_policy(volume.hidden, policy._replace(is_delegated=True))


def await_bricks(volume: Volume) -> None:
    """Follows a removal. A brick that was full refuses writes until its next look at the disk."""
    deadline = time.monotonic() + BRICK_SECONDS
    while not Bricks(volume.scratch).commit() and time.monotonic() < deadline:
        time.sleep(POLL_SECONDS)


def _expendable_bytes(volume: Volume, keeps_trash: bool) -> int:
    known = _records(volume)
    going = trash.purgeable(known, keeps_trash)
    return sum(_usage(volume, record) for record in known if record.id in going)


def _may_suffice(held: int, rooms: list[Room], needed: int) -> bool:
    """Only the controller measures which replica sets have the trash, so it may be on any."""
    anywhere = trash.Amounts(dict.fromkeys(range(len(rooms)), held))
    return needed <= min(trash.writable(rooms, anywhere), sum(map(trash.spare, rooms)) + held)


def _wait(volume: Volume, needed: int) -> None:
    most, progressed = -1, time.monotonic()
    while time.monotonic() - progressed < PATIENCE_SECONDS:
        if trash.writable(rooms := _rooms(volume)) >= needed:
            await_bricks(volume)
            return
        if (free := sum(room.free for room in rooms)) > most:
            most, progressed = free, time.monotonic()
        time.sleep(POLL_SECONDS)


def _purge(volume: Volume, needed: int, keeps_trash: bool, say: Callable[[str], None]) -> None:
    store, known = Store(volume.hidden), _records(volume)
    doomed = trash.being_removed(known)
    for record in known:
        if record.id in doomed:
            store.remove(record)
    Bricks(volume.scratch).commit()
    rooms, entries = _rooms(volume), trash.expendable(known, keeps_trash)
    chosen = trash.Selector(volume.hidden).select(entries, len(rooms), trash.room_for_files(rooms, needed))
    for entry in chosen or ():
        say(f"{entry.title or entry.id} is removed from the trash early, because the restore needs its space")
        store.remove(store.move(entry, State.REMOVING))
    if chosen:
        Bricks(volume.scratch).commit()
        _wait(volume, needed)


def _free(volume: Volume) -> int:
    return trash.writable(_rooms(volume))


def _rooms(volume: Volume) -> list[Room]:
    """A Job's client tells the replica sets apart only in the scratch folder."""
    return Bricks(volume.scratch if volume.scratch.exists() else volume.root).rooms(volume.root)


def _records(volume: Volume) -> list[Record]:
    known = []
    for identity in filter(records.ID.fullmatch, os.listdir(volume.hidden)):
        with suppress(Damaged), tree.unless_gone():
            if record := records.read(volume.hidden / identity):
                known.append(record)
    return known


def _usage(volume: Volume, record: Record) -> int:
    folder = volume.hidden / record.id
    with suppress(OSError):
        if record.state is State.REMOVING:  # its meter still counts what has gone
            return tree.usage(folder)
        return (record.copied if record.is_snapshot else Meter(folder).used()) or tree.usage(folder / DATA)
    return 0
