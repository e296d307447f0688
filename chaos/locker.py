"""`python3 -m chaos.locker FOLDER LOG SEED`: waits for one lock, and writes under it until it is told that
the lock is lost. One runs on each writer's machine, so a rival always waits."""

from __future__ import annotations

import fcntl
import json
import os
import signal
import sys
import time
from collections.abc import Iterable, Iterator
from contextlib import suppress
from typing import TextIO

PAUSE_SECONDS = 0.2


def hold(path: str, log: TextIO) -> None:
    """Logs when the lock was granted and when each acknowledged write began. Raises OSError."""
    with open(path, "ab", buffering=0) as file:
        fcntl.flock(file, fcntl.LOCK_EX)
        granted = time.monotonic()
        while True:
            began = time.monotonic()
            file.write(b"%f\n" % granted)
            os.fsync(file.fileno())
            print(json.dumps({"granted": granted, "wrote": began}), file=log, flush=True)
            time.sleep(PAUSE_SECONDS)


def tenures(logs: Iterable[str]) -> list[tuple[float, float]]:
    """Returns for each grant its time and that of its last write. The lab's machines share one clock."""
    last_writes: dict[float, float] = {}
    for line in (line for log in logs for line in log.splitlines()):
        with suppress(ValueError):  # torn by a power cut
            entry = json.loads(line)
            last_writes[entry["granted"]] = entry["wrote"]
    return sorted(last_writes.items())


def overlaps(held: list[tuple[float, float]]) -> Iterator[float]:
    """Yields the grants after which an earlier holder still wrote.

    >>> list(overlaps([(1, 5), (6, 9), (8, 12)]))
    [8]
    """
    last_write = 0.0
    for granted, wrote in held:
        if last_write > granted:
            yield granted
        last_write = max(last_write, wrote)


def main(folder: str, log_file: str) -> None:
    signal.signal(signal.SIGTERM, lambda *_: os._exit(0))
    with open(log_file, "a") as log:
        while True:
            with suppress(OSError):
                hold(f"{os.path.dirname(folder)}/lock", log)
            time.sleep(PAUSE_SECONDS)


if __name__ == "__main__":
    main(*sys.argv[1:3])
