"""Measures how ours and stock GlusterFS change with the number of replica sets (`sets`, `two-sets`)."""

from __future__ import annotations

import json
from collections.abc import Callable, Mapping, Sequence
from statistics import geometric_mean
from typing import Final

from bench.comparison import delay, single_changes, tables, turns
from bench.comparison.systems import Mounts, gluster
from bench.comparison.turns import PYTHON, Choice, Player, Size
from bench.comparison.workloads import ALL_PROGRAMS, OPERATIONS
from lab import rootfs

SETS: Final = (1, 2, 4)
COPIES: Final = 2
IN_FULL: Final = 2
"""The number of sets at which all operations are measured."""
NAMES: Final = ("create", "rename", "mkdir")
ELSEWHERE: Final = (*NAMES, "chmod")
"""The operations of the other volumes. In the full run, chmod fills the caches before rename, so it does
here too."""
SIZE: Final = Size(files=300, mebibytes=128, tree_files=1, rounds=3)
PROGRAMS_SIZE: Final = Size(files=200, mebibytes=0, tree_files=200, rounds=3)
CLAIMS: Final = 4
ROUND_TRIPS_SECONDS: Final = (0.001, 0.004)
"""With longer ones a folder's lock is idle for too long to be kept, and the two times count different
steps."""
CHANGES: Final = 64


def report(say: Callable[[str], None], size: Size = SIZE, changes: int = CHANGES) -> None:
    """Raises LabError."""
    with turns.load_of(size, OPERATIONS) as load, gluster.both(servers=COPIES * max(SETS)) as pools:
        players = {
            _layout(sets): {
                system: Player(pool.volume(sets, COPIES), OPERATIONS if sets == IN_FULL else ELSEWHERE)
                for system, pool in pools.items()
            }
            for sets in SETS
        }
        turns.play(load, [player for own in players.values() for player in own.values()])
        rates = {at: {name: one.medians() for name, one in own.items()} for at, own in players.items()}
        say(
            f"Sets x copies, {size.files} files of 4 KiB and one of {size.mebibytes} MiB,"
            f" median of {size.rounds} rounds:\n"
        )
        full = _layout(IN_FULL)
        say(tables.rates(f"operations a second, {full}", rates[full], OPERATIONS))
        say(tables.by_layout("operations a second", rates, NAMES, decimals=0))
        waits = {
            at: {name: _round_trips(one.mounts, changes) for name, one in own.items()}
            for at, own in players.items()
        }
    short, long = (f"{1000 * seconds:.0f}" for seconds in ROUND_TRIPS_SECONDS)
    say(f"From the mean time of {changes} operations with round trips of {short} ms and of {long} ms:\n")
    say(tables.by_layout("serial round trips", waits, NAMES, decimals=1))


def report_programs(say: Callable[[str], None], choice: Choice) -> None:
    """Compares the default stack on several sets with one: for one PVC, and for some at once. Raises
    LabError."""
    size, counts = choice.size(PROGRAMS_SIZE), [sets for sets in SETS if sets <= (choice.sets or max(SETS))]
    with (
        turns.load_of(size, choice.rows(ALL_PROGRAMS)) as load,
        gluster.Default.running(rootfs.image(), gluster.default_servers(max(counts))) as pool,
    ):
        volumes = {sets: pool.volume(sets, COPIES, CLAIMS) for sets in counts}
        alone = {sets: Player(mounts) for sets, mounts in volumes.items()}
        together = {sets: Player(volumes[sets], claims=CLAIMS) for sets in counts[:2]}
        turns.play(load, [*alone.values()])
        turns.play(load, [*together.values()])
    say(
        f"Two copies, a witness and TLS, a tree of {size.tree_files} files, median of {size.rounds} rounds:\n"
    )
    for unit, players in (("one PVC", alone), (f"{CLAIMS} PVCs at once", together)):
        rates = {sets: player.medians() for sets, player in players.items()}
        say(against_one_set(f"files a second, {unit}", rates, load.rows))


def against_one_set(unit: str, rates: Mapping[int, Mapping[str, float]], rows: Sequence[str]) -> str:
    """Returns a table of the rates by the number of sets.

    >>> against_one_set("files", {1: {"tar": 4}, 2: {"tar": 3}}, ["tar"]).splitlines()[::2]
    ['| files | 1 x 2 | 2 x 2 | 2 sets : 1 |', '| tar | 4 | 3 | 0.75 |']
    """
    ratios = {sets: {row: rates[sets][row] / rates[1][row] for row in rows} for sets in rates if sets > 1}
    body = [
        [
            row,
            *(f"{own[row]:,.0f}" for own in rates.values()),
            *(f"{own[row]:.2f}" for own in ratios.values()),
        ]
        for row in rows
    ]
    means = (f"{geometric_mean(own.values()):.2f}" for own in ratios.values())
    body.append(["geometric mean", *[""] * len(rates), *means])
    return tables.markdown([unit, *map(_layout, rates), *(f"{sets} sets : 1" for sets in ratios)], body)


def _layout(sets: int) -> str:
    return f"{sets} x {COPIES}"


def _round_trips(mounts: Mounts, changes: int) -> dict[str, float]:
    machines, took = mounts.machines, {}
    for seconds in ROUND_TRIPS_SECONDS:
        folder = f"{machines.client_root}{mounts.here}/{seconds}"
        with delay.delayed(machines, seconds / 2):
            took[seconds] = json.loads(
                machines.beside(*PYTHON, single_changes.__file__, folder, str(changes))
            )
    return slopes(took)


def slopes(took: Mapping[float, Mapping[str, float]]) -> dict[str, float]:
    """Returns how often each operation waits for the network, from its seconds at two round trips.

    >>> slopes({0.25: {"mkdir": 1.0}, 0.75: {"mkdir": 2.5}})
    {'mkdir': 3.0}
    """
    short, long = sorted(took)
    return {name: (took[long][name] - took[short][name]) / (long - short) for name in took[short]}
