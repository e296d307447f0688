"""Counts the requests that reach bricks for each operation (`make bench`, `requests`).

The bricks count them for `gluster volume profile`, which costs time, so nothing here is timed.
"""

from __future__ import annotations

import re
import time
from collections import Counter
from collections.abc import Callable, Collection, Mapping
from dataclasses import dataclass, field
from typing import Final

from bench.comparison import tables, turns, workloads
from bench.comparison.systems import Mounts, gluster
from bench.comparison.turns import Load, Size
from bench.pool import Pool

LAYOUTS: Final = ((1, 3), (2, 2))
"""Sets and copies."""
SIZE: Final = Size(files=200, mebibytes=16, tree_files=100, rounds=1)
REST_SECONDS: Final = 2
"""Longer than AFR waits before it clears a mark and unlocks, so those requests count for their own step."""
NOT_REQUESTS: Final = ("FORGET", "UPCALL", "CI_")
"""The profile also counts inodes that a brick drops from its memory, and messages to clients."""
NOTABLE: Final = 0.05
"""Rarer kinds of requests count in the sum, but are not listed."""


def parse(profile: str) -> Counter[str]:
    """Returns the requests to all bricks by kind, from `volume profile NAME info incremental`.

    It reads the text, because the XML lacks requests without a latency, such as RELEASE.
    """
    found: Counter[str] = Counter()
    for hits, kind in re.findall(r" [nu]s +(\d+) +([A-Z_]+)$", profile, re.MULTILINE):
        if not kind.startswith(NOT_REQUESTS):
            found[kind.lower()] += int(hits)
    return found


def listed(kinds: Mapping[str, float]) -> str:
    """Names the notable kinds, the most frequent first.

    >>> listed({"create": 3.0, "lookup": 3.04, "statfs": 0.01, "entrylk": 6.5})
    '6.5 entrylk, 3 lookup, 3 create'
    """
    ordered = sorted(kinds, key=lambda kind: -kinds[kind])
    return ", ".join(f"{round(kinds[kind], 1):g} {kind}" for kind in ordered if kinds[kind] >= NOTABLE)


@dataclass
class Counted:
    """One volume, and its requests for each operation, by step and kind."""

    pool: Pool
    volume: str
    mounts: Mounts
    kinds: dict[str, dict[str, float]] = field(default_factory=dict)

    def note(self, step: str, operations: int) -> None:
        """Attributes all requests since the last call to that step."""
        profile = self.pool.gluster("volume", "profile", self.volume, "info", "incremental")
        self.kinds[step] = {kind: hits / operations for kind, hits in parse(profile).items()}

    def sums(self) -> dict[str, float]:
        return {step: sum(kinds.values()) for step, kinds in self.kinds.items()}


def report(say: Callable[[str], None], size: Size = SIZE, rows: Collection[str] = workloads.ROWS) -> None:
    """Raises LabError."""
    with turns.load_of(size, rows) as load, gluster.both(servers=4) as pools:
        volumes: dict[str, dict[str, Counted]] = {}
        for sets, copies in LAYOUTS:
            name, layout = gluster.volume_name(sets, copies), f"{sets} x {copies}"
            volumes[layout] = {}
            for system, pool in pools.items():
                volumes[layout][system] = Counted(pool, name, pool.volume(sets, copies))
                pool.gluster("volume", "profile", name, "start")
        _count(load, [one for systems in volumes.values() for one in systems.values()])
    say(
        f"Requests to all bricks, with those in the background. Each step follows a rest of {REST_SECONDS} s"
        " or more. For programs, an operation is a file, an imported module or a transaction.\n"
    )
    sums = {layout: {name: one.sums() for name, one in own.items()} for layout, own in volumes.items()}
    say(tables.by_layout("requests an operation", sums, load.rows, decimals=1))
    for layout, systems in volumes.items():
        body = ([row, *(listed(one.kinds[row]) for one in systems.values())] for row in load.rows)
        say(tables.markdown([f"{layout}, by kind", *systems], body))


def _count(load: Load, volumes: list[Counted]) -> None:
    for _, stage in workloads.STAGES:
        for step in workloads.needed(stage, load.rows):
            turns.progress(f"counting: {step}")
            done = [load.run(one.mounts, "counted", [step])[step] for one in volumes]
            time.sleep(REST_SECONDS)
            for one, (operations, _) in zip(volumes, done, strict=True):
                one.note(step, operations)
