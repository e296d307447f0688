"""What a claim's limit costs and how exactly it holds."""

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

from gluster_sidecar.contract.amounts import count, size
from gluster_sidecar.csi.claims import recount

from bench import table
from tests.integration.claims import provisioned as harness

MIB: Final = 1 << 20
LARGE: Final = 128 * MIB
SMALL_FILES: Final = 300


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
