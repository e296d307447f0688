"""Times changes of names one by one. A standalone program that needs only Python.

    python3 single_changes.py FOLDER COUNT

FOLDER must not exist. Prints JSON: the mean seconds of each kind of change. The names are the same in every
run, so the same renames cross replica sets.
"""

from __future__ import annotations

import json
import os
import sys
import time
from collections.abc import Callable
from statistics import mean


def create(name: str) -> None:
    file = os.open(name, os.O_WRONLY | os.O_CREAT, 0o644)
    os.write(file, b"x" * 4096)
    os.close(file)


def seconds(change: Callable[[str], None], name: str, known: str) -> float:
    """Looks `known` up first. Otherwise a slower run would pay for more expired names than a faster one."""
    os.stat(known)
    began = time.perf_counter()
    change(name)
    return time.perf_counter() - began


def measure(folder: str, count: int) -> dict[str, float]:
    os.mkdir(folder)
    names = [f"{folder}/f{number}" for number in range(count)]
    return {
        "create": mean(seconds(create, name, folder) for name in names),
        "rename": mean(seconds(lambda old: os.rename(old, f"{old}.new"), name, name) for name in names),
        "mkdir": mean(seconds(os.mkdir, f"{name}.d", folder) for name in names),
    }


if __name__ == "__main__":
    print(json.dumps(measure(sys.argv[1], int(sys.argv[2]))))
