"""What a PVC at all its limits costs the client that it shares (`make bench`, `budgets`)."""

from __future__ import annotations

from collections.abc import Callable
from typing import Final

from gluster_sidecar.contract.claims import directory
from gluster_sidecar.csi.holder.targets import LIMITING

from bench.neighbours import GIB, quiet_seconds
from bench.sidecars import scratch
from tests.integration.claims.provisioned import A, claims_on
from tests.integration.mounts.held_mounts import PLACE, held_mount
from tests.sharing.remote import applications, together

PROCESSES: Final = 8
OPEN_FILES: Final = 32_000
"""The listings need the rest of the limit."""
LISTED_NAMES: Final = 1_000
SECONDS: Final = 3


def report(say: Callable[[str], None]) -> None:
    """Raises LabError."""
    with scratch() as place, claims_on(place, "2x2", disk_size="4G") as claims:
        quiet, greedy = claims.new(GIB // 16), claims.new(GIB)
        with (
            held_mount(claims.pool, A, [f"xlator-option={LIMITING}"]) as holder,
            applications([claims.pool.enter(A)], f"{PLACE}/{directory(greedy.shown)}") as start,
        ):

            def measure(kept: str) -> None:
                seconds = quiet_seconds(claims.path(quiet, place=PLACE), SECONDS)
                peak = claims.pool.shell(A, f"grep VmHWM /proc/{holder.pid()}/status").split()[1]
                say(f"| {kept} | {int(peak) / 1024:.0f} | {1000 * seconds:.1f} |")

            say("| the PVC keeps | the client's peak (MiB) | a quiet pod's time (ms) |\n|---|---|---|")
            measure("nothing")
            crowd = [start(0) for _ in range(PROCESSES)]
            for number, process in enumerate(crowd):
                process.call("mkdir", str(number))
                process.call("chdir", str(number))
            files = together(*((process, "open_many", OPEN_FILES // PROCESSES, False) for process in crowd))
            measure(f"{OPEN_FILES:,} open files")
            together(
                *((process, "lock_bytes", fds, [0, 2]) for process, fds in zip(crowd, files, strict=True))
            )
            measure("and two locks on each")
            crowd[0].create_many("listed", LISTED_NAMES)
            listings = crowd[0].keep_listings("listed", LISTED_NAMES)
            measure(f"and {listings * LISTED_NAMES:,} listed names of 200 bytes")
