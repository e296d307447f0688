"""Measures how soon three copies of many small files are in sync again (`make bench`, `resync`)."""

from __future__ import annotations

import re
import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path
from typing import Final

from gluster_sidecar.storage_node.daemon.checkpoint import EVERY_SECONDS
from gluster_sidecar.storage_node.daemon.dirty_marking import MARGIN_SECONDS

from bench import table
from bench.sidecars import AS_SHIPPED, scratch
from lab.run import start
from lab.tools import apt
from tests.integration.commands import run, wait_for
from tests.integration.machines import address
from tests.integration.observations import all_well, await_copies, starts
from tests.integration.pool import Pool, running
from tests.simulation.pool import host

COPIES: Final = (1, 2, 3)
VICTIM: Final = 3
CLIENT: Final = 4
SIZES: Final = (5_000, 50_000)
FOLDER: Final = "/m/many"
FILL: Final = """
import os, sys
for number in range(int(sys.argv[2])):
    with open(f"{sys.argv[1]}/f{number}", "wb") as file:
        file.write(os.urandom(4096))
"""
ADD: Final = f"while head -c 4096 /dev/urandom > {FOLDER}/$(date +%s%N); do sleep 1; done"
"""One new file a second."""
RSYNCD: Final = "[disk]\npath = {path}\nread only = no\nuid = 0\ngid = 0\nreverse lookup = no\n"
AWAY_SECONDS: Final = 15
"""Long enough for the client to notice a power cut, and to write without that copy."""


def report(say: Callable[[str], None], sizes: Sequence[int] = SIZES) -> None:
    """Raises LabError."""
    apt.ensure(say, {"rsync": ("rsync",)})
    found = {f"{files:,} files": measure(files) for files in sizes}
    say("\n".join(table.plain("one folder of 4 KiB files", found)) + "\n")


def measure(files: int) -> dict[str, float]:
    environment = f"{AS_SHIPPED} GLUSTER_SIDECAR_REPLICATION=3"
    with (
        scratch() as folder,
        running(folder, *COPIES, CLIENT, environment=environment, disk_size="8G") as pool,
    ):
        pool.want(*COPIES, spares=(CLIENT,), grace=3600)
        pool.settled(*COPIES)
        pool.shell(CLIENT, f"mkdir -p /m && mount -t glusterfs {host(1)}:/data /m && mkdir {FOLDER}")
        pool.inside(CLIENT, "python3", "-c", FILL, FOLDER, str(files))
        # After a power cut, files that are younger than this count as changed.
        old_at = time.monotonic() + EVERY_SECONDS + MARGIN_SECONDS + 5
        all_well(pool)
        copied = _rsync_seconds(pool, folder)
        with _adding(pool):
            killed = _killed_brick(pool)
            time.sleep(max(0.0, old_at - time.monotonic()))
            cut = _power_cut(pool)
        refilled = _lost_disk(pool, files)
        return {
            "seconds from the kill of a brick": killed,
            "seconds from the start after a power cut": cut,
            "seconds from the first file on a new disk": refilled,
            "files a second to the new disk": files / refilled,
            "files a second by `rsync -a`": files / copied,
            "MiB of the largest heal daemon": max(_healer_mebibytes(pool, node) for node in COPIES),
        }


@contextmanager
def _adding(pool: Pool) -> Iterator[None]:
    pool.shell(CLIENT, f"setsid sh -c '{ADD}' >/dev/null 2>&1 & echo $! > /run/adding.pid")
    yield
    pool.shell(CLIENT, "kill $(cat /run/adding.pid)")


def _killed_brick(pool: Pool) -> float:
    before, began = starts(pool, VICTIM), time.monotonic()
    pool.shell(VICTIM, "kill -9 $(pidof glusterfsd)")
    await_copies(pool, before, VICTIM)
    return time.monotonic() - began


def _power_cut(pool: Pool) -> float:
    all_well(pool)
    before = starts(pool, VICTIM)
    pool.cut_power(VICTIM)
    pool.announce(VICTIM, ready=False)
    time.sleep(AWAY_SECONDS)
    began = time.monotonic()
    pool.power_on(VICTIM)
    pool.announce(VICTIM)
    await_copies(pool, before, VICTIM)
    return time.monotonic() - began


def _lost_disk(pool: Pool, files: int) -> float:
    all_well(pool)
    before = starts(pool, VICTIM)
    pool.power_off(VICTIM)
    pool.announce(VICTIM, ready=False)
    pool.lose_disk(VICTIM)
    pool.power_on(VICTIM)
    pool.announce(VICTIM)
    disk = pool.files(VICTIM) / "data"
    wait_for("the new brick has the folder", lambda: any(disk.glob("brick*/many")))
    began = time.monotonic()
    await_copies(pool, before, VICTIM)
    seconds = time.monotonic() - began
    whole = sum(file.stat().st_size == 4096 for file in disk.glob("brick*/many/f*"))
    assert whole == files, f"in sync with {whole} of {files} files"
    return seconds


def _rsync_seconds(pool: Pool, folder: Path) -> float:
    """Copies the files from the first machine's disk to the victim's, over their network, and syncs them."""
    settings, there = folder / "rsyncd.conf", pool.network(VICTIM)
    settings.write_text(RSYNCD.format(path=pool.files(VICTIM) / "data"))
    serve = ("rsync", "--daemon", "--no-detach", f"--config={settings}", "--log-file=/dev/null")
    server = start(folder / "rsyncd.log", "ip", "netns", "exec", there, *serve)
    try:
        wait_for("rsync listens", lambda: ":873 " in run("ss", "--net", there, "-ltn"))
        places = (f"{pool.files(1)}/data/brick/many", f"rsync://{address(VICTIM)}/disk/")
        began = time.monotonic()
        run("ip", "netns", "exec", pool.network(1), "rsync", "-a", *places)
        pool.shell(VICTIM, "sync -f /data")
        return time.monotonic() - began
    finally:
        server.kill()
        server.wait()


def _healer_mebibytes(pool: Pool, node: int) -> float:
    status = pool.shell(node, "cat /proc/$(cat /run/gluster/shd/data/data-shd.pid)/status")
    return int(re.findall(r"VmHWM:\s+(\d+)", status)[0]) / 1024
