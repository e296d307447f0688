"""Counts how often programs wait for the network (`make bench`, `round-trips`).

The round trip is so long that a system call's time, rounded down to whole round trips, hardly depends on the
load. So all volumes work at once. Caches and cached locks that expire by time help less at this pace.
"""

from __future__ import annotations

import re
import time
from collections import Counter
from collections.abc import Callable, Collection, Iterable
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from typing import Final

from bench.comparison import delay, tables, turns, workloads
from bench.comparison.requests import listed
from bench.comparison.systems import OURS, RELEASED, Mounts, gluster
from bench.comparison.turns import Load, Size
from lab import rootfs
from lab.tools import apt
from lab.trees import work_folder

LAYOUTS: Final = ((1, 3), (2, 2))
"""Sets and copies."""
SIZE: Final = Size(files=30, mebibytes=0, tree_files=60, rounds=1)
ROUND_TRIP_SECONDS: Final = 0.02
STRACE: Final = ("strace", "-ff", "--seccomp-bpf", "-T", "-y", "-s0", "--trace=%file,%desc")
"""With a file for each thread, no call is split over two lines."""
NOT_OF_FILES: Final = ("execve", "poll", "ppoll", "select", "pselect6")
_CALL: Final = re.compile(r"(?P<name>\w+)\((?P<arguments>.*) <(?P<seconds>[0-9.]+)>")

Waits = dict[str, dict[str, float]]
"""Round trips a file, by program and system call."""


def parse(trace: Iterable[str], root: str) -> Counter[str]:
    """Returns the round trips by system call, of those with a relative path or a file below `root`."""
    waits: Counter[str] = Counter()
    for call in filter(None, map(_CALL.fullmatch, trace)):
        is_ours = root in call["arguments"] or re.match(r'"[^/]', call["arguments"])
        if is_ours and call["name"] not in NOT_OF_FILES:
            waits[call["name"]] += int(float(call["seconds"]) / ROUND_TRIP_SECONDS)
    return +waits


def report(
    say: Callable[[str], None], size: Size = SIZE, programs: Collection[str] = workloads.ALL_PROGRAMS
) -> None:
    """Raises LabError."""
    apt.ensure(turns.progress, {"strace": ("strace",)})
    with turns.load_of(size, programs) as load, ExitStack() as running:
        pools = {
            OURS: running.enter_context(gluster.Ours.running(rootfs.image())),
            RELEASED: running.enter_context(gluster.Released.running(gluster.released_image())),
        }
        volumes = {
            (f"{sets} x {copies}", system): pool.volume(sets, copies)
            for sets, copies in LAYOUTS
            for system, pool in pools.items()
        }
        for mounts in volumes.values():
            load.run(mounts, "counted", [workloads.PREPARE])
        for pool in pools.values():
            running.enter_context(delay.delayed(pool, ROUND_TRIP_SECONDS / 2))
        with ThreadPoolExecutor(len(volumes)) as threads:
            counts = list(threads.map(lambda mounts: _count(load, mounts), volumes.values()))
    waits: dict[str, dict[str, Waits]] = {}
    for (layout, system), counted in zip(volumes, counts, strict=True):
        waits.setdefault(layout, {})[system] = counted
    say(f"A round trip of {1000 * ROUND_TRIP_SECONDS:.0f} ms, a tree of {size.tree_files} files:\n")
    _print(waits, load.rows, say)


def _print(waits: dict[str, dict[str, Waits]], rows: Collection[str], say: Callable[[str], None]) -> None:
    sums = {
        layout: {system: {row: sum(own[row].values()) for row in rows} for system, own in systems.items()}
        for layout, systems in waits.items()
    }
    say(tables.by_layout("serial round trips a file", sums, rows, decimals=1))
    for layout, systems in waits.items():
        body = ([row, *(listed(own[row]) for own in systems.values())] for row in rows)
        say(tables.markdown([f"{layout}, by call", *systems], body))


def _count(load: Load, mounts: Mounts) -> Waits:
    waits = {}
    for rest, stage in workloads.STAGES:
        steps = [step for step in workloads.needed(stage, load.rows) if step != workloads.PREPARE]
        time.sleep(rest if steps else 0)
        for step in steps:
            if step in load.rows:
                waits[step] = _waits(load, mounts, step)
            else:
                load.run(mounts, "counted", [step])
    return waits


def _waits(load: Load, mounts: Mounts, step: str) -> dict[str, float]:
    if step == workloads.PGBENCH:
        # The server makes the calls, and its one client waits for each.
        count, seconds = load.run(mounts, "counted", [step])[step]
        return {"by the clock": seconds / ROUND_TRIP_SECONDS / count}
    with work_folder() as traces:
        count, _ = load.run(mounts, "counted", [step], (*STRACE, f"--output={traces}/thread"))[step]
        lines = [line for trace in traces.iterdir() for line in trace.read_text().splitlines()]
    return {call: waits / count for call, waits in parse(lines, str(mounts.machines.client_root)).items()}
