"""`make bench`: prints measurements on real daemons, without a pass or fail.

    python -m bench [PART...]

Runs all parts if none is named. Use an otherwise idle machine. `encryption` needs fio, which Debian packages.
"""

from __future__ import annotations

import os
import sys
from collections.abc import Callable
from typing import Final

from bench import backup, checksums, commands, encryption, fio, moves, neighbours, refill
from bench.comparison import applications, peers, requests, round_trips, sets
from bench.pool import ROOT, Pool
from lab import rootfs
from lab.errors import LabError

Say = Callable[[str], None]


def encrypted(say: Say) -> None:
    if why := fio.missing():
        raise LabError(why)
    with Pool.running(rootfs.image()) as pool:
        encryption.compare(pool, 3, say)


def sealed(say: Say) -> None:
    with Pool.running(rootfs.image()) as pool:
        checksums.compare(pool, 12, say)


PARTS: Final[dict[str, Callable[[Say], None]]] = {
    "peers": peers.report,
    "peers-delayed": peers.report_delayed,
    "applications": applications.report,
    "requests": requests.report,
    "round-trips": round_trips.report,
    "sets": sets.report,
    "two-sets": sets.report_programs,
    "encryption": encrypted,
    "checksums": sealed,
    "checksum-passes": checksums.passes,
    "neighbours": neighbours.report,
    "moves": moves.report,
    "refill": refill.report,
    "commands": commands.report,
    "backup": backup.report,
}


def main(wanted: list[str]) -> int:
    if unknown := [name for name in wanted if name not in PARTS]:
        print(f"bench: {unknown[0]} is not known; known are {', '.join(PARTS)}", file=sys.stderr)
        return 2
    # Python does not start on the pools' machines with a relative path in it.
    os.environ["PYTHONPATH"] = str(ROOT / "sidecar")
    failed = 0
    for name in wanted or PARTS:
        try:
            PARTS[name](lambda text: print(text, flush=True))
        except LabError as error:
            print(f"bench: {name} is left out: {error}", file=sys.stderr)
            failed = 1 if wanted else 0
    return failed


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
