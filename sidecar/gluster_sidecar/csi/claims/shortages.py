"""Says when room is short, and how much would end that. Pure."""

from __future__ import annotations

from collections import deque
from collections.abc import Mapping
from dataclasses import dataclass
from itertools import pairwise
from typing import Final

from .bricks import Room
from .trash import INODES, RESERVE, Goal

LOW: Final = 0.10
"""No rate of writing takes the trash while more than this share is free."""
NOISE_BYTES: Final = 1 << 20
NOISE_INODES: Final = 16
MOST_MARGIN_BYTES: Final = 1 << 30
MOST_MARGIN_INODES: Final = 100_000
LOOKAHEAD_ROUNDS: Final = 10


@dataclass(frozen=True, slots=True)
class Shortage:
    cause: str
    """Completes "because" in the Event."""
    goals: tuple[Goal, ...]
    """The first that the trash can reach counts."""


def margin(key: int, room: Room) -> int:
    """With less than this free, any write is about to fail. `key` is as in `trash.Amounts`."""
    return min(int(RESERVE * room.size), MOST_MARGIN_INODES if key == INODES else MOST_MARGIN_BYTES)


def freeing(key: int, amount: int) -> Goal:
    return lambda freed: freed[key] >= amount


def of_write(title: str, requested: int, index: int, room: Room) -> Shortage | None:
    """For a write that waits, and may go to this replica set."""
    lacking = requested - room.free
    if requested >= room.size or lacking + margin(index, room) <= 0:
        return None
    goals = freeing(index, lacking + margin(index, room)), freeing(index, lacking)
    return Shortage(f"a write to PVC {title} is waiting for its space", goals)


class Growth:
    """Follows what the disks report. So it sees the writes to static PVCs, and no correction of a meter."""

    def __init__(self) -> None:
        self._rounds = deque[Mapping[int, Room]](maxlen=3)
        self._least_used: dict[int, int] = {}

    def observe(self, rooms: Mapping[int, Room]) -> None:
        if self._rounds and self._rounds[-1].keys() != rooms.keys():
            self.forget()
        self._rounds.append(rooms)
        for key, room in rooms.items():
            self._least_used[key] = min(self._least_used.get(key, _used(room)), _used(room))

    def forget(self) -> None:
        self._rounds.clear()
        self._least_used.clear()

    def settle(self, key: int) -> None:
        """The growth so far has had its answer, and must not take later trash."""
        self._least_used[key] = _used(self._rounds[-1][key])

    def shortage(self, key: int, *, looks_ahead: bool) -> Shortage | None:
        room, least = self._rounds[-1][key], margin(key, self._rounds[-1][key])
        noise = NOISE_INODES if key == INODES else min(NOISE_BYTES, least // 4)
        expected = LOOKAHEAD_ROUNDS * self._rate(key) if looks_ahead else 0
        lacking = min(least + expected, int(LOW * room.size)) - room.free
        if lacking <= 0 or _used(room) - self._least_used[key] < noise:
            return None
        what = "inodes" if key == INODES else "space"
        goals = freeing(key, max(lacking, noise)), freeing(key, noise if room.free < least else 0)
        return Shortage(f"writes are about to run out of {what}", goals)

    def _rate(self, key: int) -> int:
        """The growth of a round. One allocation says nothing about the next, so it must have lasted two."""
        steps = [_used(after[key]) - _used(before[key]) for before, after in pairwise(self._rounds)]
        return max(0, min(steps)) if len(steps) > 1 else 0


def _used(room: Room) -> int:
    return room.size - room.free
