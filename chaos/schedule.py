"""Plans the sequence of faults in a lane. Pure: the same seed gives the same sequence.

Faults of different lanes overlap, those of one lane do not.
"""

from __future__ import annotations

import random
from collections.abc import Collection, Iterator
from dataclasses import dataclass
from enum import StrEnum


class Lane(StrEnum):
    SET = "set"
    """A replica set. The next fault begins when all its copies are in sync."""
    CLIENT = "client"
    """The machine of a writer. The next fault begins when the writer writes again."""
    CONTROL = "control"
    """Components that neither read nor write files, and so may fail at any time."""


KINDS = {
    Lane.SET: (
        "power of a copy",
        "power of a copy, soft",
        "power of the set",
        "network of a copy",
        "network of a copy, one way",
        "packets lost",
        "disk lost",
        "disk hangs",
        "disk full",
        "disk read-only",
        "brick killed",
        "brick stopped",
        "pod deleted",
        "machine drained",
        "packets delayed",
        "clock of a copy ahead",
        "clock of a copy behind",
        "reboot of a copy",
        "reboot of a copy, graceful",
        "bytes flipped",
        "bytes flipped, on the disk's image",
    ),
    Lane.CLIENT: (
        "client killed",
        "client stopped",
        "plugin killed",
        "plugin stopped",
        "power of a client",
        "client handed over",
        "clock of a client ahead",
        "clock of a client behind",
        "reboot of a client",
        "reboot of a client, graceful",
    ),
    Lane.CONTROL: (
        "API silent",
        "DNS silent",
        "glusterd killed",
        "glusterd stopped",
        "heal daemon killed",
        "heal daemon stopped",
        "sidecar killed",
        "sidecar stopped",
        "kubelet killed",
        "kubelet stopped",
        "containerd killed",
        "containerd stopped",
    ),
}
ALL = frozenset(kind for kinds in KINDS.values() for kind in kinds)
HOLD = (3.0, 20.0)
"""Seconds that a fault lasts. After 50 s without its machine a pod would move to another."""
REST = {Lane.SET: (1.0, 10.0), Lane.CLIENT: (5.0, 45.0), Lane.CONTROL: (1.0, 10.0)}
"""Seconds from the recovery to the next fault. A writer must work most of the time, or the faults of the
other lanes would hit an idle volume."""


@dataclass(frozen=True)
class Planned:
    kind: str
    victim: int
    """The index of the copy or machine to hit, modulo their number."""
    rest: float
    hold: float


def selected(prefixes: str) -> frozenset[str]:
    """Returns the kinds that begin with one of these prefixes, separated by commas; all if there is none.

    Raises ValueError if a prefix selects nothing.

    >>> sorted(selected("brick, disk lost"))
    ['brick killed', 'brick stopped', 'disk lost']
    """
    kinds = set[str]()
    for prefix in [part.strip() for part in prefixes.split(",") if part.strip()] or [""]:
        if not (found := {kind for kind in ALL if kind.startswith(prefix)}):
            words = ", ".join(sorted({kind.split()[0] for kind in ALL}, key=str.lower))
            raise ValueError(
                f"no fault begins with {prefix!r}; the faults of chaos/README.md begin with {words}"
            )
        kinds |= found
    return frozenset(kinds)


def planned(lane: Lane, seed: str, only: Collection[str] = ALL) -> Iterator[Planned]:
    """Yields faults forever, or none if the lane has no kind in `only`. Each kind occurs once before any is
    repeated."""
    chance = random.Random(seed)
    kinds = [kind for kind in KINDS[lane] if kind in only]
    while kinds:
        for kind in chance.sample(kinds, len(kinds)):
            yield Planned(kind, chance.randrange(720), chance.uniform(*REST[lane]), chance.uniform(*HOLD))
