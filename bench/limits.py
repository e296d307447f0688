"""What a claim's limit costs and how exactly it holds, and how long a snapshot holds the writers."""

from __future__ import annotations

import contextlib
import os
import shutil
import tempfile
import threading
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from pathlib import Path
from typing import Final

from gluster_sidecar.claims import recount, tree
from gluster_sidecar.claims.copier import Copier
from gluster_sidecar.claims.instant import PointInTimeCopy
from gluster_sidecar.claims.meter import Meter
from gluster_sidecar.contract.amounts import count, size

from bench import table
from tests.integration import claims as harness

MIB: Final = 1 << 20
LARGE: Final = 128 * MIB
SMALL_FILES: Final = 300
FOLDERS: Final = 100
FILES: Final = 10_000
SNAPSHOTS: Final = 5


@contextlib.contextmanager
def _claims(layout: str) -> Iterator[harness.Claims]:
    with (
        tempfile.TemporaryDirectory(prefix="gluster-bench-") as folder,
        harness.claims_on(Path(folder), layout) as made,
    ):
        yield made


def limits(rounds: int, say: Callable[[str], None]) -> None:
    """Raises LabError."""
    with _claims("1x3") as claims, _counting(claims):
        limited = claims.path(claims.new(4 * LARGE))
        # The same client and depth, outside of any claim.
        plain = claims.pool.files(harness.A) / "pods/a/b"
        places = {"no limit": plain / "c", "limit": limited, "no limit again": plain / "d"}
        found = table.in_turn(
            rounds, {name: partial(_rates, place / "run") for name, place in places.items()}
        )
        say(
            "\n".join(
                [f"The cost of a limit, median of {rounds} rounds:", *table.lines("per second", 1, found), ""]
            )
        )
        for machines in ([harness.A], [harness.A, harness.B]):
            claim = claims.new(LARGE)
            with ThreadPoolExecutor() as pool:
                written = sum(pool.map(_fill, [claims.path(claim, one) / str(one) for one in machines]))
            say(f"{count(len(machines), 'machine', 'machines')} wrote {size(written)} into {size(LARGE)}")


@contextlib.contextmanager
def _counting(claims: harness.Claims) -> Iterator[None]:
    """The controller's counts are part of the cost."""
    counter, stop = recount.Recount(claims.provisioner.store), threading.Event()

    def run() -> None:
        while not stop.wait(recount.ROUND_SECONDS):
            counter.round()

    (thread := threading.Thread(target=run)).start()
    try:
        yield
    finally:
        stop.set()
        thread.join()


def _rates(folder: Path) -> dict[str, float]:
    folder.mkdir(parents=True)
    block, began = os.urandom(MIB), time.monotonic()
    with (folder / "large").open("wb", buffering=0) as file:
        for _ in range(LARGE // MIB):
            file.write(block)
        os.fsync(file.fileno())
    written = time.monotonic()
    for number in range(SMALL_FILES):
        (folder / str(number)).write_bytes(block[:4096])
    created = time.monotonic()
    (folder / "large").unlink()
    removing = time.monotonic()
    shutil.rmtree(folder)
    return {
        "large write, MiB": LARGE / MIB / (written - began),
        "create": SMALL_FILES / (created - written),
        "delete": SMALL_FILES / (time.monotonic() - removing),
    }


def _fill(path: Path) -> int:
    with contextlib.suppress(OSError), path.open("wb", buffering=0) as file:
        for _ in range(2 * LARGE // MIB):
            file.write(b"x" * MIB)
    return path.stat().st_size


def snapshots(say: Callable[[str], None]) -> None:
    """Raises LabError."""
    with _claims("1x3") as claims:
        claim, other = claims.new(2 * LARGE), claims.new(LARGE)
        top = claims.path(claim, harness.B)
        with ThreadPoolExecutor(8) as pool:
            list(pool.map(_populate, [top / str(number) for number in range(FOLDERS)]))
        began = time.monotonic()
        tree.usage(claims.provisioner.store.folder(claim.id) / "data")
        say(f"a count of {FILES} files in {FOLDERS} folders: {time.monotonic() - began:.1f} s")
        changing = [top / str(number) / "0" for number in range(FOLDERS)]
        folder, target = claims.provisioner.store.folder(claim.id), claims.provisioner.store.root / "copy"
        target.mkdir()
        instant = PointInTimeCopy(
            Copier(folder / "data", target), Meter(folder), 10, harness.now, _unpaced, _unpaced
        )
        for number in range(SNAPSHOTS):  # an update of that copy ends like a new snapshot
            with _writer(changing) as held, _writer([claims.path(other, harness.B) / "file"]) as beside:
                began = time.monotonic()
                instant.copy()
                took = time.monotonic() - began
            say(
                f"{'an update' if number else 'a snapshot'} while {len(changing)} change: {took:.0f} s;"
                f" the longest write took {max(held):.1f} s, and {max(beside):.2f} s in another claim"
            )


def _unpaced(amount: int) -> None:
    """Sets no rate limit."""


def _populate(folder: Path) -> None:
    folder.mkdir()
    for number in range(FILES // FOLDERS):
        (folder / str(number)).write_bytes(b"x" * 4096)


@contextlib.contextmanager
def _writer(files: list[Path]) -> Iterator[list[float]]:
    """Overwrites the files in turn, a hundred a second. Yields the seconds that each write took."""
    seconds, stop = list[float](), threading.Event()

    def run() -> None:
        while not stop.wait(0.01):
            began = time.monotonic()
            handle = os.open(files[len(seconds) % len(files)], os.O_WRONLY | os.O_CREAT)
            os.write(handle, os.urandom(4096))
            os.close(handle)
            seconds.append(time.monotonic() - began)

    (thread := threading.Thread(target=run)).start()
    try:
        yield seconds
    finally:
        stop.set()
        thread.join()
