"""How fast a snapshot is made, and how long its writers wait (`make bench`, `snapshots`)."""

from __future__ import annotations

import json
import os
import random
import subprocess
import sys
import threading
import time
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from pathlib import Path
from typing import Any, Final

from gluster_sidecar.csi.claims.copy_engine import files

from bench.pool import ROOT
from bench.sidecars import scratch
from lab import releases
from tests.integration.claims import provisioned as harness

MIB: Final = 1 << 20
COUNTS: Final = (20_000, 200_000)
SIZES: Final = (410 * MIB, 4096 * MIB)
COMPARED: Final = 5_000
IN_A_FOLDER: Final = 50
CONTROLLER: Final = """
import json, os, sys, time
from datetime import UTC, datetime
from pathlib import Path
from gluster_sidecar.csi.claims.copies import Copies
from gluster_sidecar.csi.claims.provisioner import Provisioner
from gluster_sidecar.csi.claims.records import Record
from gluster_sidecar.csi.claims.store import Store

(store := Store(Path(sys.argv[1]))).load()
now, began, read, pread = lambda: datetime.now(UTC), time.monotonic(), [], os.pread
os.pread = lambda fd, size, at: read.append(size) or pread(fd, size, at)
wanted = Record(f"snapshot-{os.getpid()}", 1 << 40, now(), is_snapshot=True, source=sys.argv[2])
Provisioner(store, Copies(store, 1e12, now, lambda: True), 0, now).create(wanted, 3600)
memory = int(Path("/proc/self/status").read_text().split("VmHWM:")[1].split()[0]) / 1024
print(json.dumps([time.monotonic() - began, memory, sum(read)]))
"""
"""Makes one snapshot, with the code of any release."""


def report(say: Callable[[str], None], counts: Sequence[int] = COUNTS, sizes: Sequence[int] = SIZES) -> None:
    """Raises LabError."""
    with scratch() as folder, harness.claims_on(folder, "1x3", disk_size="16G") as claims:
        claim = _with_files(claims, COMPARED)
        old, new = (_snapshot(claims, claim, code)[0] for code in (releases.source(releases.NEWEST), ROOT))
        say(
            f"{COMPARED:,} idle files: {COMPARED / new:.0f} a second, and {COMPARED / old:.0f} in the last"
            f" release"
        )
        for count in counts:
            claim = _with_files(claims, count)
            with _writer(claims.path(claim, harness.B) / "log", 0) as waits:
                seconds, memory, _ = _snapshot(claims, claim, ROOT)
            say(
                f"{count:,} files and a log: {seconds:.0f} s, {memory:.0f} MiB; the longest write"
                f" {max(waits):.2f} s"
            )
    for size in sizes:
        with scratch() as folder, harness.claims_on(folder, "1x3", disk_size="16G") as claims:
            claim, block = claims.new(2 * size), os.urandom(MIB)
            with (file := claims.path(claim, harness.B) / "db").open("wb") as stream:
                stream.writelines(block for _ in range(size // MIB))
                os.fsync(stream)
            with _writer(file, size // 4096) as waits:
                seconds, memory, read = _snapshot(claims, claim, ROOT)
            say(
                f"a busy file of {size // MIB:,} MiB: {seconds:.0f} s, {memory:.0f} MiB; the longest write"
                f" {max(waits):.2f} s; {read / size:.3f} times its size is read"
            )


def _snapshot(claims: harness.Claims, claim: Any, checkout: Path) -> list[float]:
    command = [sys.executable, "-c", CONTROLLER, str(claims.provisioner.store.root), claim.id]
    return list(json.loads(subprocess.check_output(command, cwd=checkout / "sidecar")))


def _with_files(claims: harness.Claims, count: int) -> Any:
    claim = claims.new(1 << 40)
    harness.fill_tree(claims.provisioner.store.folder(claim.id) / "data", count, IN_A_FOLDER)
    return claim


@contextmanager
def _writer(file: Path, pages: int) -> Iterator[list[float]]:
    """Writes and syncs up to 50 pages a second: random ones, or else new ones. Yields the seconds of each."""
    seconds, stop = list[float](), threading.Event()

    def run() -> None:
        with files.opened(str(file), os.O_WRONLY | os.O_CREAT) as handle:
            while not stop.wait(0.02):
                began = time.monotonic()
                os.pwrite(
                    handle, os.urandom(4096), 4096 * (random.randrange(pages) if pages else len(seconds))
                )
                os.fsync(handle)
                seconds.append(time.monotonic() - began)

    with ThreadPoolExecutor(1) as thread:
        writing = thread.submit(run)
        try:
            yield seconds
        finally:
            stop.set()
    writing.result()
