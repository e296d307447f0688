"""Measures the programs on today's image and on the last release's (`make bench`, `release`)."""

from __future__ import annotations

from collections.abc import Callable
from contextlib import ExitStack
from pathlib import Path
from typing import Final

from bench.comparison import tables, turns
from bench.comparison.systems import THREE
from bench.comparison.systems.gluster import Ours
from bench.comparison.workloads import PROGRAMS
from lab import releases, rootfs
from lab.trees import work_folder

SIZE: Final = turns.Size(files=0, mebibytes=0, tree_files=200, rounds=16)
TODAY, RELEASED = "today", "last release"


def report(say: Callable[[str], None]) -> None:
    """Raises LabError."""
    with work_folder() as released:
        rootfs.unpack(releases.image_archive(releases.RELEASES[-1], turns.progress), released)
        say(compare({TODAY: rootfs.image(), RELEASED: released}))


def compare(images: dict[str, Path]) -> str:
    with turns.load_of(SIZE) as load, ExitStack() as running:
        pools = {name: running.enter_context(Ours.running(image, THREE)) for name, image in images.items()}
        players = {
            name: turns.Player(pool.volume(sets=1, copies=3), PROGRAMS) for name, pool in pools.items()
        }
        turns.play(load, list(players.values()))
    rates = {name: player.medians() for name, player in players.items()}
    rows = [
        [
            row,
            *(f"{own[row]:,.0f}" for own in rates.values()),
            f"{rates[TODAY][row] / rates[RELEASED][row]:.2f}",
        ]
        for row in PROGRAMS
    ]
    mean = tables.mean_ratio(rates, TODAY, RELEASED, PROGRAMS)
    return tables.markdown(
        ["files a second", *rates, "ratio"], [*rows, ["geometric mean", "", "", f"{mean:.2f}"]]
    )
