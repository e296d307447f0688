"""What a busy claim costs a quiet one, and what taking turns costs the busy one."""

from __future__ import annotations

import tempfile
import time
from collections.abc import Callable, Sequence
from contextlib import nullcontext
from pathlib import Path
from statistics import median
from typing import Final

from bench.comparison.delay import delayed
from tests.integration.claims import loads
from tests.integration.claims import provisioned as harness

LOADS: Final = (("small writers", 64), ("small writers", 640), ("large writers", 16), ("large writers", 160))
SECONDS: Final = 10
JITTER_SECONDS: Final = 0.001
GIB: Final = 1 << 30
SETTLE_SECONDS: Final = 4
"""A claim counts as active for three seconds after its last request."""
HEAD: Final = (
    "| load | steps a second, alone | quiet pod at rest (ms) | on the same node: quiet pod : rest"
    " | load : alone | on another node: quiet pod : rest | load : alone |\n" + "|---" * 7 + "|"
)


def report(say: Callable[[str], None]) -> None:
    """Raises LabError."""
    for name, jitter in (("Without a delay", 0), ("With up to 1 ms of jitter each way", JITTER_SECONDS)):
        say(f"{name}, on three copies, for {SECONDS} s each:\n\n{HEAD}")
        measure(jitter, LOADS, SECONDS, say)


def measure(
    jitter: float, chosen: Sequence[tuple[str, int]], seconds: float, say: Callable[[str], None]
) -> None:
    with (
        tempfile.TemporaryDirectory(prefix="gluster-bench-") as folder,
        harness.claims_on(Path(folder), "1x3", disk_size="8G") as claims,
        delayed(claims.pool, 0, jitter) if jitter else nullcontext(),
    ):
        quiet, busy = claims.new(GIB // 16), claims.new(6 * GIB)
        for kind, count in chosen:
            rest = quiet_seconds(claims.path(quiet), seconds / 2)
            with loads.running(kind, count, claims.path(busy)) as steps:
                time.sleep(SETTLE_SECONDS)
                before = steps()
                time.sleep(seconds)
                alone = (steps() - before) / seconds
                row = f"| {count} {kind} | {alone:.0f} | {1000 * rest:.0f} |"
                for machine in (harness.A, harness.B):
                    before, began = steps(), time.monotonic()
                    beside = quiet_seconds(claims.path(quiet, machine), seconds)
                    rate = (steps() - before) / (time.monotonic() - began)
                    row += f" {beside / rest:.1f} | {rate / alone:.2f} |"
            say(row)


def quiet_seconds(folder: Path, seconds: float) -> float:
    times: list[float] = []
    end = time.monotonic() + seconds
    while (began := time.monotonic()) < end:
        loads.save_and_read(folder, len(times))
        times.append(time.monotonic() - began)
        time.sleep(0.05)
    return median(times)
