"""`make bench`: prints measurements of sidecar, stack and volumes on real daemons, without a pass or fail.

    python -m bench [sidecar] [sidecars] [many] [repairs] [resync] [preview] [deploy] [profiles] [moves]
                    [encryption] [durability] [search] [latency] [pauses] [driver] [claim] [limits] [handover]
                    [snapshots] [many-claims] [backup] [peers] [peers-delayed] [requests] [sets] [release]
                    [round-trips] [large-tree] [removal] [usage] [neighbours] [refill] [budgets] [checksums]
                    [checksum-passes] [commands]

Runs all parts if none is named. Use an otherwise idle machine. The volume benchmarks need fio, which Debian
packages. `claim` and `many-claims` measure in the lab that `make up` started.
"""

from __future__ import annotations

import os
import subprocess
import sys
from collections.abc import Callable
from contextlib import AbstractContextManager
from pathlib import Path
from typing import Final

from gluster_sidecar.contract.volume_options import COMMON, LATENCY

from bench import (
    backup,
    budgets,
    checksums,
    claim,
    commands,
    copies,
    deploy,
    driver,
    durability,
    encryption,
    fio,
    handover,
    limits,
    many,
    many_claims,
    moves,
    neighbours,
    observation,
    pauses,
    pool,
    profiles,
    refill,
    removal,
    repairs,
    resync,
    search,
    sidecars,
    usage,
)
from bench.comparison import large_tree, last_release, peers, requests, round_trips, sets
from bench.preview import compare
from lab import rootfs, stock
from lab.errors import LabError

NODES: Final = 1000
VOLUME_ROUNDS: Final = 3
DRIVER_ROUNDS: Final = 12

RESIDENT = """
import gluster_sidecar.storage_node.controller.main
with open("/proc/self/status") as status:
    print(next(int(line.split()[1]) for line in status if line.startswith("VmRSS")))
"""


def resident_megabytes() -> float:
    """Returns the memory of a process that has imported the whole sidecar and observed nothing yet."""
    done = subprocess.run([sys.executable, "-c", RESIDENT], check=True, capture_output=True, text=True)
    return int(done.stdout) / 1024


def sidecar() -> None:
    observation.report(say)
    say(f"resident memory of the loaded sidecar: {resident_megabytes():.0f} MB (wanted: 40 or less at rest)")


def preview() -> None:
    stack, plain = compare(NODES)
    for what, cost in ((f"preview of {NODES} nodes", stack), ("as many plain resources", plain)):
        say(
            f"{what}: {cost.resources} resources, {cost.seconds:.0f} s ({cost.cpu_seconds:.0f} s of CPU),"
            f" {cost.megabytes:.0f} MB"
        )
    say(
        f"ratio: {stack.seconds / plain.seconds:.1f} in time, {stack.cpu_seconds / plain.cpu_seconds:.1f}"
        f" in CPU, {stack.megabytes / plain.megabytes:.1f} in memory"
    )


def a_pool(image: Path | None = None) -> AbstractContextManager[pool.Pool]:
    """A running pool of that image, by default the product's."""
    return pool.Pool.running(image or rootfs.image())


def say(text: str) -> None:
    print(text, flush=True)


def each_profile() -> None:
    with a_pool() as made:
        profiles.compare(made, profiles.create(made), VOLUME_ROUNDS, say)


def encrypted() -> None:
    with a_pool() as made:
        encryption.compare(made, VOLUME_ROUNDS, say)


def durable() -> None:
    with a_pool() as ours, a_pool(stock.rootfs()) as unpatched:
        durability.compare(unpatched, ours, VOLUME_ROUNDS, say)


def sealed() -> None:
    with a_pool() as made:
        checksums.compare(made, DRIVER_ROUNDS, say)


def latency() -> None:
    with a_pool() as made:
        made.create("general", COMMON)
        made.create("measured", {**COMMON, **LATENCY})
        profiles.compare_rates(made, ["general", "measured"], VOLUME_ROUNDS, say)


def waits() -> None:
    with a_pool() as made:
        made.create("general", COMMON)
        pauses.report(made, "general", say)


PARTS: Final[dict[str, Callable[[], None]]] = {
    "sidecar": sidecar,
    "sidecars": lambda: sidecars.report(say),
    "many": lambda: many.report(say),
    "repairs": lambda: repairs.report(say),
    "moves": lambda: moves.report(say),
    "handover": lambda: handover.report(say),
    "resync": lambda: resync.report(say),
    "refill": lambda: refill.report(say),
    "preview": preview,
    "deploy": lambda: deploy.report(say),
    "profiles": each_profile,
    "encryption": encrypted,
    "durability": durable,
    "search": lambda: search.report(say),
    "checksums": sealed,
    "checksum-passes": lambda: checksums.passes(say),
    "latency": latency,
    "pauses": waits,
    "driver": lambda: driver.report(DRIVER_ROUNDS, say),
    "claim": lambda: claim.report(DRIVER_ROUNDS, say),
    "limits": lambda: limits.limits(DRIVER_ROUNDS, say),
    "neighbours": lambda: neighbours.report(say),
    "budgets": lambda: budgets.report(say),
    "snapshots": lambda: copies.report(say),
    "removal": lambda: removal.report(say),
    "usage": lambda: usage.report(say),
    "many-claims": lambda: many_claims.report(say),
    "commands": lambda: commands.report(say),
    "backup": lambda: backup.report(say),
    "peers": lambda: peers.report(say),
    "peers-delayed": lambda: peers.report_delayed(say),
    "requests": lambda: requests.report(say),
    "round-trips": lambda: round_trips.report(say),
    "large-tree": lambda: large_tree.report(say),
    "release": lambda: last_release.report(say),
    "sets": lambda: sets.report(say),
}

WITH_FIO: Final = ("profiles", "encryption", "latency", "pauses", "driver", "claim")


def main(wanted: list[str]) -> int:
    if unknown := [name for name in wanted if name not in PARTS]:
        print(f"bench: {unknown[0]} is not known; known are {', '.join(PARTS)}", file=sys.stderr)
        return 2
    # Python does not start on the pools' machines with a relative path in it.
    os.environ["PYTHONPATH"] = str(pool.ROOT / "sidecar")
    failed = 0
    for name in wanted or PARTS:
        why = fio.missing() if name in WITH_FIO else ""
        try:
            if why:
                raise LabError(why)
            PARTS[name]()
        except LabError as error:
            print(f"bench: {name} is left out: {error}", file=sys.stderr)
            failed = 1 if wanted else 0
    return failed


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
