"""`make bench`: prints measurements on real daemons, without a pass or fail.

Runs all parts if none is named. Use an otherwise idle machine. `encryption` needs fio, which Debian packages.
"""

from __future__ import annotations

import argparse
import os
import sys
from collections.abc import Callable
from functools import partial
from typing import Final

from bench import backup, checksums, commands, encryption, fio, moves, neighbours, refill, snapshots
from bench.comparison import applications, peers, requests, round_trips, sets
from bench.comparison.turns import Choice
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


ADJUSTABLE: Final[dict[str, Callable[[Say, Choice], None]]] = {
    "peers": peers.report,
    "peers-delayed": peers.report_delayed,
    "rounds": requests.report,
    "two-sets": sets.report_programs,
    "snapshots": snapshots.report,
}
FIXED: Final[dict[str, Callable[[Say], None]]] = {
    "applications": applications.report,
    "round-trips": round_trips.report,
    "sets": sets.report,
    "encryption": encrypted,
    "checksums": sealed,
    "checksum-passes": checksums.passes,
    "neighbours": neighbours.report,
    "moves": moves.report,
    "refill": refill.report,
    "commands": commands.report,
    "backup": backup.report,
}


def _chosen(part: Callable[[Say, Choice], None], choice: Choice, say: Say) -> None:
    part(say, choice)


def parser() -> argparse.ArgumentParser:
    made = argparse.ArgumentParser("python -m bench", description=__doc__)
    made.add_argument("parts", nargs="*", metavar="PART", help=", ".join([*ADJUSTABLE, *FIXED]))
    add = made.add_argument_group(f"for {', '.join(ADJUSTABLE)}").add_argument
    add("--only", nargs="+", default=(), metavar="WORD", help="a word of each row to measure, or `programs`")
    add("--systems", nargs="+", default=(), metavar="NAME", help="the systems among the peers")
    add("--files", type=int, default=0, help="the size of the programs' tree, or of the snapshots'")
    add("--mebibytes", type=int, default=0, help="the size of the snapshots' large files together")
    add("--repeats", type=int, default=0, help="how often to measure each row")
    add("--sets", type=int, default=0, choices=range(1, 5), help="the most replica sets")
    return made


def main(words: list[str]) -> int:
    options = vars(parser().parse_args(words))
    wanted, choice = options.pop("parts"), Choice(**options)
    parts = {name: partial(_chosen, part, choice) for name, part in ADJUSTABLE.items()} | FIXED
    if unknown := [name for name in wanted if name not in parts]:
        print(f"bench: {unknown[0]} is not known; known are {', '.join(parts)}", file=sys.stderr)
        return 2
    # Python does not start on the pools' machines with a relative path in it.
    os.environ["PYTHONPATH"] = str(ROOT / "sidecar")
    failed = 0
    for name in wanted or parts:
        try:
            parts[name](lambda text: print(text, flush=True))
        except LabError as error:
            print(f"bench: {name} is left out: {error}", file=sys.stderr)
            failed = 1 if wanted else 0
    return failed


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
