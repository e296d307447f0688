"""Counts the rounds of requests that each operation costs on the default stack (`make bench`, `rounds`).

Unlike a time, a count hardly depends on the machine or its load.
"""

from __future__ import annotations

import time
from collections.abc import Callable, Iterator, Mapping
from typing import Final

from bench.comparison import tables, turns, workloads
from bench.comparison.systems import Mounts, gluster
from bench.comparison.turns import Choice, Load, Size
from bench.machines import CLIENT
from tests.integration.sent_requests import Tally, in_rounds

SIZE: Final = Size(files=200, mebibytes=16, tree_files=200, rounds=1)
ROWS: Final = (*workloads.ROWS, *workloads.UNTUNED)
NOTABLE: Final = 0.02
"""Rarer kinds of requests count in the sum, but are not listed."""


def listed(kinds: Mapping[str, float]) -> str:
    """Names the notable kinds, the most frequent first.

    >>> listed({"create": 3.0, "lookup": 3.04, "statfs": 0.01, "entrylk": 6.5})
    '6.5 entrylk, 3.04 lookup, 3 create'
    """
    ordered = sorted(kinds, key=lambda kind: -kinds[kind])
    return ", ".join(f"{round(kinds[kind], 2):g} {kind}" for kind in ordered if abs(kinds[kind]) >= NOTABLE)


def report(say: Callable[[str], None], choice: Choice) -> None:
    """Raises LabError."""
    size = choice.size(SIZE)
    with turns.load_of(size, choice.rows(ROWS)) as load, gluster.default(choice.sets or 1) as mounts:
        rows = [*_count(load, mounts)]
    say(
        "A round is three requests, with those in the background and without polls. For programs, an"
        f" operation is one of {size.tree_files} files, an imported module or a transaction.\n"
    )
    say(tables.markdown(["an operation", "rounds", "CPU ms of clients and servers", "by kind"], rows))


def _count(load: Load, mounts: Mounts) -> Iterator[list[str]]:
    machines = mounts.machines
    tally = Tally(("nsenter", *machines.into(CLIENT)), *mounts.clients)
    for rest, stage in workloads.STAGES:
        steps = workloads.needed(stage, load.rows)
        time.sleep(rest if steps else 0)
        for step in steps:
            turns.progress(f"counting: {step}")
            before = machines.processor_seconds()
            operations, _ = load.run(mounts, "counted", [step])[step]
            spent = machines.processor_seconds() - before
            kinds = in_rounds(tally.requests().items(), operations)
            if step in load.rows:
                yield [step, f"{sum(kinds.values()):.2f}", f"{1000 * spent / operations:.1f}", listed(kinds)]
