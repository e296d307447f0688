"""Measures how fast a new copy gets a tree of small files, today and on the last release (`make bench`,
`refill`)."""

from __future__ import annotations

import os
import time
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import Final

from gluster_sidecar.contract import claims

from bench import table
from bench.comparison.systems import OURS, RELEASED, THREE, gluster
from bench.machines import CLIENT, wait_for
from bench.pool import Pool
from lab import rootfs

SIZES: Final = (20_000, 200_000)
VOLUME: Final = gluster.volume_name(1, 3)
BRICK: Final = f"/data/{VOLUME}"
NEW: Final = 3
DAEMON: Final = "cluster.self-heal-daemon"
FILE_BYTES: Final = 4096
FILL: Final = f"""
import multiprocessing, os, sys
def fill(number):
    folder = sys.argv[1] + "/tree/" + "/".join(f"{{number:05}}")
    os.makedirs(folder, exist_ok=True)
    for name in range(10):
        with open(f"{{folder}}/f{{name}}", "wb") as file:
            file.write(os.urandom({FILE_BYTES}))
with multiprocessing.get_context("fork").Pool(8) as pool:
    pool.map(fill, range(int(sys.argv[2]) // 10), 10)
"""
"""Each folder has ten files, or up to ten folders."""


class OwnNames(Pool):
    """A heal daemon sweeps the bricks with its host name. If all had one name, each would sweep all."""

    def _boot(self, number: int) -> tuple[str, str]:
        lines, command = super()._boot(number)
        return lines, f"unshare --uts sh -c 'hostname s{number} && exec {command}'"


class Ours(OwnNames, gluster.Ours):
    pass


class Released(OwnNames, gluster.Released):
    pass


def report(say: Callable[[str], None], sizes: Sequence[int] = SIZES) -> None:
    """Raises LabError."""
    for files in sizes:
        figures = {
            RELEASED: measure(Released, gluster.released_image(), files),
            OURS: measure(Ours, rootfs.image(), files),
        }
        say("\n".join(table.lines(f"{files:,} files of 4 KiB, ten in a folder", 1, figures)) + "\n")


def measure(kind: type[gluster.Ours], image: Path, files: int) -> dict[str, float]:
    with kind.running(image, THREE) as pool:
        pool.inside(CLIENT, "python3", "-c", FILL, pool.volume(sets=1, copies=3).here, str(files))
        empty_brick(pool)
        return refill(pool, files)


def empty_brick(pool: Pool) -> None:
    """Replaces a brick with an empty one. The heal daemons are off, so that the refill has a clear start."""
    wait_for("the copies are in sync", lambda: _is_in_sync(pool))
    pool.gluster("volume", "set", VOLUME, DAEMON, "off")
    brick = f"s{NEW}:{BRICK}"
    pool.gluster("volume", "reset-brick", VOLUME, brick, "start")
    pool.inside(NEW, "rm", "-r", BRICK)
    pool.gluster("volume", "reset-brick", VOLUME, brick, brick, "commit", "force")
    wait_for("the new brick is blamed", lambda: not _is_in_sync(pool))
    pool.sync_disks()


def refill(pool: Pool, files: int) -> dict[str, float]:
    busy = pool.processor_seconds()
    pool.gluster("volume", "set", VOLUME, DAEMON, "on")
    new = Path(pool.seen_from_here(BRICK, NEW), claims.FOLDER)
    wait_for("the refill has begun", lambda: any(new.glob("*/data/tree")))
    began = time.monotonic()
    wait_for("the new brick is in sync", lambda: _is_in_sync(pool), seconds=60 + files / 20)
    seconds, busy = time.monotonic() - began, pool.processor_seconds() - busy
    whole = sum(file.stat().st_size == FILE_BYTES for file in new.glob("*/data/tree/**/f?"))
    assert whole == files, f"in sync with {whole} of {files} files"
    return {"files a second": files / seconds, "files a processor second": files / busy}


def _is_in_sync(pool: Pool) -> bool:
    return all(_has_no_marks(pool.seen_from_here(BRICK, number)) for number in pool.servers)


def _has_no_marks(brick: str) -> bool:
    """Reads one entry at most beside the index's own, so that polling costs little."""
    try:
        with os.scandir(f"{brick}/.glusterfs/indices/xattrop") as entries:
            return all(entry.name.startswith("xattrop-") for entry in entries)
    except FileNotFoundError:
        return True  # the brick has never had a mark
