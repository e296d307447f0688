"""Measures how late one client sees another's changes. A standalone program that needs only Python.

    python3 staleness.py HERE ELSEWHERE TRIALS [--stale-answers]

HERE and ELSEWHERE are two mounts of one folder. Each trial lets the second client cache the old state,
changes it through the first (closing any written file), and polls the second until it sees the change. Prints
JSON: the longest delay in seconds, by kind of change; with the flag, the age of the oldest stale answer.
"""

from __future__ import annotations

import errno
import json
import os
import sys
import time
from collections.abc import Callable

PATIENCE_SECONDS = 20
Gauge = Callable[[str, Callable[[str], bool]], float]


def write(path: str, text: str) -> None:
    with open(path, "w") as file:
        file.write(text)


def content(path: str) -> str:
    """Returns an empty string if the file is missing or the name still refers to a replaced file."""
    try:
        with open(path) as file:
            return file.read()
    except OSError as error:
        if error.errno not in (errno.ENOENT, errno.ESTALE):
            raise
        return ""


def delay(path: str, sees: Callable[[str], bool]) -> float:
    began = time.perf_counter()
    while not sees(path):
        if time.perf_counter() - began > PATIENCE_SECONDS:
            break
    return time.perf_counter() - began


def stale_age(path: str, sees: Callable[[str], bool]) -> float:
    """Returns how late a call began that still got the old state, less the slowest call's duration.

    Unlike `delay`, this does not grow with a slow call, or with a pause of this program.
    """
    changed, age, slowest = time.perf_counter(), 0.0, 0.0
    while age < PATIENCE_SECONDS:
        asked = time.perf_counter()
        is_fresh = sees(path)
        slowest = max(slowest, time.perf_counter() - asked)
        if is_fresh:
            return max(0.0, age - slowest)
        age = asked - changed
    return age


def measure(here: str, elsewhere: str, trials: int, delay: Gauge = delay) -> dict[str, float]:
    longest: dict[str, float] = {}

    def note(kind: str, seconds: float) -> None:
        longest[kind] = max(seconds, longest.get(kind, 0.0))

    for number in range(trials):
        mine, other = f"{here}/{number}", f"{elsewhere}/{number}"
        assert not os.path.exists(other)
        write(mine, "old")
        note("created: exists", delay(other, lambda path: os.path.exists(path)))
        content(other)
        write(mine, "new")
        note("rewritten: content", delay(other, lambda path: content(path) == "new"))
        with open(mine, "a") as file:
            file.write("er")
        note("appended: size", delay(other, lambda path: os.stat(path).st_size == 5))
        note("appended: content", delay(other, lambda path: content(path) == "newer"))
        write(f"{mine}.draft", "other")
        os.rename(f"{mine}.draft", mine)
        note("replaced by rename: content", delay(other, lambda path: content(path) == "other"))
        os.chmod(mine, 0o600)
        note("mode", delay(other, lambda path: os.stat(path).st_mode & 0o777 == 0o600))
        os.unlink(mine)
        note("deleted: gone", delay(other, lambda path: not os.path.exists(path)))
    return longest


if __name__ == "__main__":
    gauge = stale_age if "--stale-answers" in sys.argv else delay
    print(json.dumps(measure(sys.argv[1], sys.argv[2], int(sys.argv[3]), gauge)))
