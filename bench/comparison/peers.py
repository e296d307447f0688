"""Measures ours, stock GlusterFS and the peers with three copies (`make bench`, `peers`, `peers-delayed`)."""

from __future__ import annotations

import os
import subprocess
from collections.abc import Callable, Iterator, Mapping
from contextlib import AbstractContextManager, ExitStack, contextmanager
from pathlib import Path
from typing import Final

from gluster_sidecar import __version__

from bench.comparison import chart, delay, tables, turns
from bench.comparison.systems import (
    MOOSEFS,
    OURS,
    RELEASED,
    STOCK,
    Mounts,
    cephfs,
    gluster,
    moosefs,
    seaweedfs,
)
from bench.comparison.turns import Load, Player, Size
from bench.comparison.workloads import ALL_PROGRAMS, LARGE_READ, LARGE_WRITE, OPERATIONS, SYNCED_CREATE
from bench.pool import ROOT
from lab.errors import LabError

Say = Callable[[str], None]
Systems = Mapping[str, Callable[[], AbstractContextManager[Mounts]]]

SYSTEMS: Final[Systems] = {
    OURS: gluster.ours,
    RELEASED: gluster.released,
    STOCK: gluster.unpatched,
    MOOSEFS: moosefs.mounted,
    "CephFS": cephfs.mounted,
    "SeaweedFS": seaweedfs.mounted,
}
SIZE: Final = Size(files=200, mebibytes=128, tree_files=200, rounds=3)
DELAYED_SIZE: Final = Size(files=100, mebibytes=64, tree_files=100, rounds=3)
ROUND_TRIP_SECONDS: Final = 0.0005
CHART: Final = ROOT / "build/peers.svg"
MEAN: Final = "operations, geometric mean"
PROGRAMS_MEAN: Final = "programs, geometric mean"
DISTURBING_CORES: Final = 0.1


def report(say: Say, size: Size = SIZE, picture: Path = CHART) -> None:
    """Prints the tables and writes the chart. Raises LabError."""
    with turns.load_of(size) as load, started(SYSTEMS, say) as players:
        found = _measure(load, players, "no delay between machines", say)
    title = f"Speed of {__version__} with three copies and FUSE clients, median of {size.rounds} rounds"
    picture.parent.mkdir(exist_ok=True)
    picture.write_text(chart.svg(title, ratios(found), MEAN, PROGRAMS_MEAN))


def report_delayed(say: Say, size: Size = DELAYED_SIZE) -> None:
    """Raises LabError."""
    with turns.load_of(size) as load, started(SYSTEMS, say) as players, ExitStack() as relays:
        first = players[STOCK].mounts.machines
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
    say(relay_verdict(found, relayed) + "\n")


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
                if name in (OURS, STOCK):
                    raise
                say(f"{name} is left out: {error}")
        yield players


def _measure(load: Load, players: Mapping[str, Player], network: str, say: Say) -> tables.Found:
    turns.play(load, list(players.values()))
    found, size = {name: player.medians() for name, player in players.items()}, load.size
    say(
        f"Release {__version__}, three copies, {network},"
        f" {size.files} files of 4 KiB and one of {size.mebibytes} MiB,"
        f" median of {size.rounds} rounds, Linux {os.uname().release} on {os.cpu_count()} cores:\n"
    )
    say(tables.rates("operations a second", found, OPERATIONS))
    say(tables.rates(f"files a second, in a tree of {size.tree_files}", found, _programs(found)))
    say("\n".join(summary(found)) + "\n")
    means = (tables.mean_ratio(found, OURS, name, OPERATIONS) for name in found)
    at_rest = {name: player.cores_at_rest() for name, player in players.items()}
    rows = (
        ["version", *(player.mounts.version for player in players.values())],
        [f"{OURS} : this, geometric mean of the operations", *(f"{mean:.2f}" for mean in means)],
        ["% of a core used between its turns", *(f"{100 * cores:.1f}" for cores in at_rest.values())],
    )
    say(tables.markdown(["system", *players], rows))
    for name, cores in at_rest.items():
        if cores > DISTURBING_CORES:
            say(f"{name} kept working between its turns, which may have slowed the others.")
    return found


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
