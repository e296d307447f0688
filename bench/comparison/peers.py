"""Compares ours with other systems (`make bench`, `peers`, `peers-delayed`).

The default stack meets MooseFS with two copies. With three copies, ours meets stock GlusterFS and all peers.
"""

from __future__ import annotations

import os
import subprocess
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import AbstractContextManager, ExitStack, contextmanager
from functools import partial
from pathlib import Path
from statistics import geometric_mean
from typing import Final

from gluster_sidecar import __version__

from bench.comparison import chart, delay, tables, turns
from bench.comparison.systems import (
    DEFAULT,
    MOOSEFS,
    MOOSEFS_PAIR,
    OURS,
    RELEASED,
    STOCK,
    Mounts,
    cephfs,
    gluster,
    moosefs,
    seaweedfs,
)
from bench.comparison.turns import Choice, Load, Player, Size
from bench.comparison.workloads import ALL_PROGRAMS, LARGE_READ, LARGE_WRITE, OPERATIONS, ROWS, SYNCED_CREATE
from bench.pool import ROOT
from lab.errors import LabError

Say = Callable[[str], None]
Systems = Mapping[str, Callable[[], AbstractContextManager[Mounts]]]

SYSTEMS: Final[Systems] = {
    DEFAULT: gluster.default,
    MOOSEFS_PAIR: partial(moosefs.mounted, copies=2),
    OURS: gluster.ours,
    RELEASED: gluster.released,
    STOCK: gluster.unpatched,
    MOOSEFS: moosefs.mounted,
    "CephFS": cephfs.mounted,
    "SeaweedFS": seaweedfs.mounted,
}
PAIR: Final = (DEFAULT, MOOSEFS_PAIR)
"""The systems with two copies."""
SIZE: Final = Size(files=200, mebibytes=128, tree_files=1000, rounds=3)
DELAYED_SIZE: Final = Size(files=100, mebibytes=64, tree_files=1000, rounds=3)
ROUND_TRIP_SECONDS: Final = 0.0005
CHART: Final = ROOT / "build/peers.svg"
MEAN: Final = "operations, geometric mean"
PROGRAMS_MEAN: Final = "programs, geometric mean"
DISTURBING_CORES: Final = 0.1


def report(say: Say, choice: Choice, picture: Path = CHART) -> None:
    """Prints the tables, and writes the chart if all rows are measured. Raises LabError."""
    size = choice.size(SIZE)
    with turns.load_of(size, choice.rows(ROWS)) as load, started(chosen(choice), say) as players:
        found = _three_copies(_measure(load, players, "no delay between machines", say))
    if found and not choice.only:
        title = f"Speed of {__version__} with three copies and FUSE clients, median of {size.rounds} rounds"
        picture.parent.mkdir(exist_ok=True)
        picture.write_text(chart.svg(title, ratios(found), MEAN, PROGRAMS_MEAN))


def report_delayed(say: Say, choice: Choice) -> None:
    """Raises LabError."""
    with (
        turns.load_of(choice.size(DELAYED_SIZE), choice.rows(ROWS)) as load,
        started(chosen(choice), say) as players,
        ExitStack() as relays,
    ):
        first = next(iter(players.values())).mounts.machines
        direct = delay.throughput(first)
        seconds = delay.holding_time(first, ROUND_TRIP_SECONDS)
        for player in players.values():
            relays.enter_context(delay.delayed(player.mounts.machines, seconds))
        reached = [1000 * delay.round_trip(player.mounts.machines) for player in players.values()]
        relayed = delay.throughput(first)
        network = f"a round trip of {min(reached):.2f} to {max(reached):.2f} ms between idle machines"
        found = _measure(load, players, network, say)
    say(
        f"One TCP stream carries {relayed:,.0f} MiB a second through the relay, and {direct:,.0f} without it."
    )
    if {LARGE_WRITE, LARGE_READ} <= {*load.rows}:
        say(relay_verdict(found, relayed) + "\n")


def chosen(choice: Choice) -> Systems:
    """Returns the named systems, or all but the last release. Raises LabError."""
    names = {*choice.systems} or SYSTEMS.keys() - {RELEASED}
    if unknown := names - SYSTEMS.keys():
        raise LabError(f"{min(unknown)} is no system; the systems are {', '.join(SYSTEMS)}")
    for group, needed in ((PAIR, PAIR), (SYSTEMS.keys() - PAIR, (OURS, STOCK))):
        if names & {*group} and not names >= {*needed}:
            raise LabError(f"{min(names & {*group})} is compared only beside {' and '.join(needed)}")
    return {name: start for name, start in SYSTEMS.items() if name in names}


@contextmanager
def started(systems: Systems, say: Say) -> Iterator[dict[str, Player]]:
    """Yields the systems that could be started. Ours and stock are required."""
    with ExitStack() as running:
        players = {}
        for name, start in systems.items():
            turns.progress(f"starting {name}")
            try:
                players[name] = Player(running.enter_context(start()))
            except (LabError, TimeoutError, subprocess.SubprocessError) as error:
                if name in (DEFAULT, OURS, STOCK):
                    raise
                say(f"{name} is left out: {error}")
        yield players


def _measure(load: Load, players: Mapping[str, Player], network: str, say: Say) -> tables.Found:
    turns.play(load, list(players.values()))
    found, size = {name: player.medians() for name, player in players.items()}, load.size
    say(
        f"Release {__version__}, {network}, {size.files} files of 4 KiB and one of {size.mebibytes} MiB,"
        f" median of {size.rounds} rounds, Linux {os.uname().release} on {os.cpu_count()} cores:\n"
    )
    operations, programs = ([row for row in own if row in load.rows] for own in (OPERATIONS, ALL_PROGRAMS))
    three = _three_copies(found)
    for unit, rows in (
        ("operations a second", operations),
        (f"files a second, in a tree of {size.tree_files:,}", programs),
    ):
        if rows and found.keys() >= {*PAIR}:
            say(of_two_copies(unit, found, rows))
        if rows and three:
            say(tables.rates(unit, three, rows))
    if programs and three:
        say("\n".join(summary(three)) + "\n")
    at_rest = {name: player.cores_at_rest() for name, player in players.items()}
    facts = (
        ["version", *(player.mounts.version for player in players.values())],
        ["% of a core used between its turns", *(f"{100 * cores:.1f}" for cores in at_rest.values())],
    )
    say(tables.markdown(["system", *players], facts))
    for name, cores in at_rest.items():
        if cores > DISTURBING_CORES:
            say(f"{name} kept working between its turns, which may have slowed the others.")
    return found


def _three_copies(found: tables.Found) -> tables.Found:
    return {name: rates for name, rates in found.items() if name not in PAIR}


def of_two_copies(unit: str, found: tables.Found, rows: Sequence[str]) -> str:
    """Returns the table of the default stack."""
    gains = {row: found[DEFAULT][row] / found[MOOSEFS_PAIR][row] for row in rows}
    body = [[row, *(f"{found[name][row]:,.0f}" for name in PAIR), f"{gains[row]:.2f}"] for row in rows]
    body.append(["geometric mean", "", "", f"{geometric_mean(gains.values()):.2f}"])
    return tables.markdown([unit, "the default stack", "MooseFS with two copies", "ratio"], body)


def _programs(rates: tables.Found) -> list[str]:
    """Returns all programs that were measured."""
    return [row for row in ALL_PROGRAMS if row in rates[OURS]]


def summary(found: tables.Found) -> Iterator[str]:
    programs = _programs(found)
    best = tables.best_other(found, programs)
    bases = {STOCK: STOCK, f"the best single peer ({best})": best}
    if MOOSEFS in found:
        bases[MOOSEFS] = MOOSEFS
    yield f"Geometric mean of all {len(programs)} programs:"
    for system in (name for name in (OURS, RELEASED) if name in found):
        means = (
            f"{tables.mean_ratio(found, system, bases[label], programs):.2f} of {label}" for label in bases
        )
        gains = [(found[system][row] / found[STOCK][row], row) for row in programs]
        (least, slowest), (most, fastest) = min(gains), max(gains)
        yield (
            f"- {system}: {', '.join(means)}. Against {STOCK}, the best is {fastest} ({most:.2f}),"
            f" and the worst is {slowest} ({least:.2f})."
        )
    if MOOSEFS in found:
        yield f'\n{MOOSEFS} syncs no disk in "{SYNCED_CREATE}" and "{LARGE_WRITE}", nor for pgbench.'


def ratios(found: tables.Found) -> chart.Ratios:
    """Returns the chart's rows: the operations and their mean, then the programs and theirs."""
    systems = [name for name in found if name not in (STOCK, RELEASED)]
    rows: dict[str, list[str]] = {}
    for mean, group in ((MEAN, [*OPERATIONS]), (PROGRAMS_MEAN, _programs(found))):
        rows |= {row: [row] for row in group} | {mean: group}
    return {
        label: {name: tables.mean_ratio(found, name, STOCK, own) for name in systems}
        for label, own in rows.items()
    }


def relay_verdict(found: tables.Found, capacity: float) -> str:
    """Says whose large transfers need more than half of the relay's MiB a second. Each written byte passes
    the relay three times, once for each copy."""
    limited = [
        name for name, own in found.items() if max(3 * own[LARGE_WRITE], own[LARGE_READ]) > capacity / 2
    ]
    if limited:
        return f"The relay probably limits the large transfers of: {', '.join(limited)}."
    return "All large transfers stay below half of that. The relay still takes CPU from every system."
