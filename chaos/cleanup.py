"""Logs the contents of the contenders' old folders, and deletes them. Runs in a pod, on plain Python.

    python3 -m chaos.cleanup FOLDER LOG

Without it the volume would grow for as long as a run lasts, and so would the heal of a lost disk. The log has
one JSON line per scan: the `folder`, its contents in `look`, and the time `since` which the scan ran. The
checker takes the first scan of a folder for the final state of its rounds.
"""

from __future__ import annotations

import os
import shutil
import signal
import sys
import time
from collections.abc import Iterable
from contextlib import suppress
from typing import Final

from chaos.contender import ROUND_SECONDS, ROUNDS_PER_FOLDER
from chaos.scan import scan
from chaos.writer import Log

KEPT: Final = 2
"""The number of folders at each end that stay. The first ones go through every fault of the run. In the last
ones, a contender may still wait for an answer."""
REST: Final = 10.0
"""Seconds between two sweeps."""


def old(names: Iterable[str], now: float) -> list[str]:
    """Returns the folders to delete at that time of the monotonic clock, oldest first.

    >>> old(["8", "9", "10", "11", "12", "13"], 13.5 * ROUND_SECONDS * ROUNDS_PER_FOLDER)
    ['10', '11']
    """
    current = now // (ROUND_SECONDS * ROUNDS_PER_FOLDER)
    return [name for name in sorted(names, key=int)[KEPT:] if int(name) <= current - KEPT]


def sweep(shared: str, log: Log) -> None:
    """Deletes the old folders. One with an unreadable entry stays for the final scan. Raises OSError."""
    for name in old(os.listdir(shared), time.monotonic()):
        folder, since = os.path.join(shared, name), time.monotonic()
        found = scan(folder)
        if not any(entry.error for entry in found.values()):
            log.say(folder=name, look=found, since=since)  # first, because this process may be killed
            shutil.rmtree(folder, ignore_errors=True)


def main(shared: str, path: str) -> None:
    log = Log(path)
    signal.signal(signal.SIGTERM, lambda *_: sys.exit())
    while True:
        time.sleep(REST)
        with suppress(OSError):  # the volume is away
            sweep(shared, log)


if __name__ == "__main__":
    main(*sys.argv[1:3])
