"""How fast small files move in a growth, and what a move costs an application (`make bench`, `moves`)."""

from __future__ import annotations

import itertools
import os
import random
import time
import xml.etree.ElementTree as ET
from collections.abc import Callable, Sequence
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Final

from gluster_sidecar.contract.volume_options import common

from bench.machines import wait_for
from bench.pool import Pool
from lab import rootfs

COUNTS: Final = (5_000, 50_000)
IN_A_FOLDER: Final = 50
CONTENTS: Final = os.urandom(4096)
OLD, NEW = (1, 2, 3, 4), (5, 6)
VOLUME: Final = "data"
REBALANCE: Final = ("volume", "rebalance", VOLUME)
VISITED: Final = 100
"""The application uses so many of the folders."""
SAMPLE_SECONDS: Final = 30
"""The application runs for this long, or until the move ends."""
HEAD_START_SECONDS: Final = 5
"""glusterd starts one mover so much earlier than the others. That time would flatter the application."""
PATIENCE: Final = 3600


def report(say: Callable[[str], None]) -> None:
    """Raises LabError."""
    for count in COUNTS:
        with Pool.running(rootfs.image(), (*OLD, *NEW)) as pool:
            say(f"{count:,} files of 4 KiB, between {len(OLD)} and {len(pool.servers)} nodes")
            measure(pool, fill(pool, count), say)


def fill(pool: Pool, count: int) -> list[Path]:
    """Creates the volume with that many files, and returns their folders."""
    pool.create(VOLUME, common(2, arbiter=False))
    pool.mount(VOLUME, "/m")
    top = Path(pool.seen_from_here("/m"))
    folders = [top / f"{number % 20}/{number}" for number in range(count // IN_A_FOLDER)]
    for folder in folders:
        folder.mkdir(parents=True)
    files = [[folder / f"f{number}" for number in range(IN_A_FOLDER)] for folder in folders]
    with ThreadPoolExecutor(4) as threads:
        list(threads.map(lambda some: [file.write_bytes(CONTENTS) for file in some], files))
    pool.sync_disks()
    return folders


def measure(pool: Pool, folders: Sequence[Path], say: Callable[[str], None]) -> None:
    removal = ("volume", "remove-brick", VOLUME, *_add_set(pool, "first"))
    began, spent = time.monotonic(), pool.processor_seconds()
    pool.gluster(*REBALANCE, "start")
    _await_end(pool)
    seconds, cpu, moved = time.monotonic() - began, pool.processor_seconds() - spent, _moved(pool, REBALANCE)
    say(
        f"  idle growth: {moved:,} files move in {seconds:.0f} s, {moved / seconds:.0f} a second,"
        f" {1000 * cpu / moved:.1f} ms of CPU each"
    )
    folders = random.Random(0).sample(folders, VISITED)
    _laps(folders, 2)  # fills the caches
    at_rest = _laps(folders, 3)

    def kept(rates: dict[str, float]) -> str:
        return ", ".join(f"{what} {rate / at_rest[what]:.0%}" for what, rate in rates.items())

    def beside_application(title: str, task: Sequence[str]) -> None:
        began = time.monotonic()
        with ThreadPoolExecutor(1) as thread:
            started = thread.submit(_start, pool, task)
            head_start = began + HEAD_START_SECONDS
            _application(folders, lambda: time.monotonic() < head_start)
            rates = _application(folders, lambda: not started.done() or started.result()())
        speed = _moved(pool, task) / (time.monotonic() - began)
        say(f"  busy {title}: {speed:.0f} files a second; the application keeps: {kept(rates)}")

    beside_application("shrink", removal)
    _await_end(pool)
    pool.gluster(*removal, "commit")
    _add_set(pool, "second")
    say(f"  first visit to each folder after the set has joined: {kept(_laps(folders, 1))}")
    beside_application("growth", REBALANCE)


def _add_set(pool: Pool, folder: str) -> list[str]:
    bricks = [f"s{number}:/data/{folder}" for number in NEW]
    pool.gluster("volume", "add-brick", VOLUME, *bricks, "force")
    graph = Path(pool.seen_from_here("/m/.meta/graphs/active"))

    def is_connected() -> bool:
        try:
            states = [file.read_text() for file in graph.glob("*-client-*/private")]
        except OSError:  # the graph is being replaced
            return False
        return sum("connected = 1" in state for state in states) == len(pool.servers)

    wait_for("the client reaches the new bricks", is_connected)
    return bricks


def _start(pool: Pool, task: Sequence[str]) -> Callable[[], bool]:
    pool.gluster(*task, "start")
    return _movers_run(pool)


def _movers_run(pool: Pool) -> Callable[[], bool]:
    """Returns a check that costs next to nothing, unlike a question to glusterd."""
    processes = [
        Path(pool.seen_from_here(f"/proc/{pid}", number))
        for number in pool.servers
        for pid in pool.inside(number, "sh", "-c", "pgrep -f 'process-name [r]ebalance' || true").split()
    ]
    return lambda: any(process.exists() for process in processes)


def _await_end(pool: Pool) -> None:
    is_running = _movers_run(pool)
    wait_for("the end of the move", lambda: not is_running(), PATIENCE)


def _moved(pool: Pool, task: Sequence[str]) -> int:
    return int(ET.fromstring(pool.gluster("--xml", *task, "status")).findtext(".//aggregate/files", ""))


def _application(folders: Sequence[Path], goes_on: Callable[[], bool]) -> dict[str, float]:
    """Goes from folder to folder without a pause. Returns the speed of each kind of step."""
    steps = {"listing": _list, "reading": _read, "writing": _write}
    seconds, visited = dict.fromkeys(steps, 0.0), 0
    for folder in itertools.cycle(folders):
        for what, step in steps.items():
            began = time.monotonic()
            step(folder)
            seconds[what] += time.monotonic() - began
        visited += 1
        if sum(seconds.values()) > SAMPLE_SECONDS or not goes_on():
            break
    return {what: visited / spent for what, spent in seconds.items()}


def _laps(folders: Sequence[Path], count: int) -> dict[str, float]:
    visited = itertools.count(1)
    return _application(folders, lambda: next(visited) < count * len(folders))


def _list(folder: Path) -> None:
    sizes = {file.name: file.stat().st_size for file in folder.iterdir()}
    assert list(sizes.values()) == [len(CONTENTS)] * IN_A_FOLDER, sizes


def _read(folder: Path) -> None:
    for number in range(10):
        assert (folder / f"f{number}").read_bytes() == CONTENTS


def _write(folder: Path) -> None:
    for number in range(3):
        (folder / f"new{number}").write_bytes(CONTENTS)
        (folder / f"new{number}").unlink()
