"""Lets several systems take turns at the workloads, so that only one works at a time."""

from __future__ import annotations

import json
import re
import secrets
import sys
import time
from collections.abc import Collection, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from dataclasses import dataclass, field
from functools import partial
from pathlib import Path
from statistics import median
from typing import Final

from bench.comparison import source_tree, wheels, workloads
from bench.comparison.systems import Mounts
from lab.errors import LabError
from lab.tools import apt
from lab.trees import work_folder

PYTHON: Final = (sys.executable, "-I", "-S")
"""Runs a standalone program, with a short start."""


def progress(line: str) -> None:
    print(f"bench: {line}", file=sys.stderr, flush=True)


@dataclass(frozen=True)
class Size:
    files: int
    """Of 4 KiB."""
    mebibytes: int
    """Of the large file."""
    tree_files: int
    """pgbench makes twice as many transactions."""
    rounds: int


@dataclass(frozen=True)
class Choice:
    """What the command line changes of a part. An empty field leaves the part's own value."""

    only: Sequence[str] = ()
    """A word of each row to measure, or `programs`."""
    systems: Sequence[str] = ()
    files: int = 0
    repeats: int = 0
    sets: int = 0
    mebibytes: int = 0

    def size(self, usual: Size) -> Size:
        files, tree_files = self.files or usual.files, self.files or usual.tree_files
        return Size(min(files, usual.files), usual.mebibytes, tree_files, self.repeats or usual.rounds)

    def rows(self, known: Collection[str]) -> list[str]:
        """Raises LabError.

        >>> Choice(only=["status", "rm"]).rows(workloads.ROWS)
        ['git status', 'rm -r']
        """
        words = {row: {row, *re.findall(r"\w+", row)} for row in known}
        for row in {*workloads.ALL_PROGRAMS} & {*known}:
            words[row].add("programs")
        if unknown := {*self.only}.difference(*words.values()):
            raise LabError(f"no row has the word {min(unknown)}; the rows are {'; '.join(known)}")
        return [row for row in known if not self.only or words[row] & {*self.only}]


@dataclass(frozen=True)
class Load:
    """The workloads at one size."""

    size: Size
    source: Path
    rows: Sequence[str]
    """What can be measured with that source."""
    program: str = workloads.__file__

    def run(
        self, mounts: Mounts, folder: str, steps: Sequence[str], tracer: Sequence[str] = ()
    ) -> dict[str, tuple[int, float]]:
        """Runs the steps in that folder of the file system. Returns the operations and seconds of each."""
        places = (f"{mounts.machines.client_root}{point}/{folder}" for point in (mounts.here, mounts.there))
        words = (*places, str(self.source), str(self.size.files), str(self.size.mebibytes), *steps)
        found = json.loads(mounts.machines.beside(*tracer, *PYTHON, self.program, *words))
        return {step: (count, seconds) for step, (count, seconds) in found.items()}


@contextmanager
def load_of(size: Size, rows: Collection[str] = workloads.ROWS) -> Iterator[Load]:
    """Installs the programs that the workloads run, and makes their inputs. Raises LabError."""
    apt.ensure(progress, source_tree.PACKAGES)
    if workloads.PGBENCH in rows and not workloads.Database.BINARIES:
        # Not installed unasked, because the package sets up a server.
        progress("pgbench is left out: `apt-get install postgresql`")
        rows = [row for row in rows if row != workloads.PGBENCH]
    with work_folder() as source:
        source_tree.make(source, size.tree_files)
        if workloads.needed([workloads.INSTALL], rows):
            wheels.make(source, size.tree_files)
        if workloads.PGBENCH in rows:
            workloads.Database(f"{source}/database").initialize()
        yield Load(size, source, tuple(rows))


@dataclass
class Player:
    """One file system, and what was measured of it."""

    mounts: Mounts
    rows: Collection[str] = workloads.ROWS
    claims: int = 1
    """So many run each step at once. The rates are those of all together."""
    rates: dict[str, list[float]] = field(default_factory=dict)
    rested_seconds: float = 0.0
    rested_processor_seconds: float = 0.0
    _rests_since: tuple[float, float] | None = None
    """The clock and the machines' CPU time at the end of the last turn."""

    def take_turn(self, load: Load, folder: str, rest: float, stage: Sequence[str]) -> None:
        steps = workloads.needed(stage, {*self.rows} & {*load.rows})
        if not steps:
            return
        machines = self.mounts.machines
        if self._rests_since:
            since, spent = self._rests_since
            time.sleep(max(0.0, since + rest - time.monotonic()))
            self.rested_seconds += time.monotonic() - since
            self.rested_processor_seconds += machines.processor_seconds() - spent
        for step, (count, seconds) in self._run(load, folder, steps).items():
            self.rates.setdefault(step, []).append(count / seconds)
        # Otherwise the kernel would write this system's data in the turn of the next.
        machines.sync_disks()
        self._rests_since = (time.monotonic(), machines.processor_seconds())

    def _run(self, load: Load, folder: str, steps: Sequence[str]) -> dict[str, tuple[int, float]]:
        if self.claims == 1:
            return load.run(self.mounts, folder, steps)
        found, mounts = {}, [self.mounts.of_claim(number) for number in range(self.claims)]
        with ThreadPoolExecutor(self.claims) as threads:
            for step in steps:
                done = [
                    one[step] for one in threads.map(partial(load.run, folder=folder, steps=[step]), mounts)
                ]
                found[step] = sum(count for count, _ in done), max(seconds for _, seconds in done)
        return found

    def medians(self) -> dict[str, float]:
        """Operations a second, by row."""
        return {row: median(self.rates[row]) for row in self.rows if row in self.rates}

    def cores_at_rest(self) -> float:
        """Returns how much CPU the machines used between this player's turns."""
        return self.rested_processor_seconds / (self.rested_seconds or 1)


def play(
    load: Load, players: Sequence[Player], stages: Sequence[tuple[int, Sequence[str]]] = workloads.STAGES
) -> None:
    """Turns change after each stage, so that one system rests while the others work. The order is reversed
    every round, so that no system always follows the same other.

    The files of a round stay, because some systems would free their space in the turns of others.
    """
    for number in range(load.size.rounds):
        progress(f"round {number + 1} of {load.size.rounds}")
        folder = secrets.token_hex(4)
        for rest, stage in stages:
            for player in players[:: -1 if number % 2 else 1]:
                player.take_turn(load, folder, rest, stage)
