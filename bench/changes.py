"""Measures changes by several writers of one client. A standalone program that needs only Python.

    python3 changes.py FOLDER WRITERS COUNT

Each writer has its own folder, and COUNT files are divided among them. Prints JSON: operations a second, of
all writers together.
"""

from __future__ import annotations

import json
import os
import sys
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor

CONTENT = b"x" * 4096


def create(name: str) -> None:
    with open(name, "xb") as file:
        file.write(CONTENT)


def synced_append(name: str) -> None:
    with open(name, "ab", buffering=0) as file:
        file.write(CONTENT)
        os.fsync(file.fileno())


def save(name: str) -> None:
    """Replaces a file as editors and databases do. In half of the cases, the rename crosses replica sets."""
    synced_append(f"{name}.draft")
    os.rename(f"{name}.draft", name)


OPERATIONS: dict[str, Callable[[str], None]] = {
    "create": create,
    "append and `fsync`": synced_append,
    "write, `fsync`, rename over a file": save,
    "chmod": lambda name: os.chmod(name, 0o600),
    "rename": lambda name: os.rename(name, f"{name}.new"),
    "delete": lambda name: os.unlink(f"{name}.new"),
}


def measure(folder: str, writers: int, count: int) -> dict[str, float]:
    own = [f"{folder}/{writer}" for writer in range(writers)]
    each = count // writers
    for one in own:
        os.makedirs(one)

    def rate(operation: Callable[[str], None]) -> float:
        def write(mine: str) -> None:
            for number in range(each):
                operation(f"{mine}/{number}")

        began = time.perf_counter()
        with ThreadPoolExecutor(writers) as threads:
            list(threads.map(write, own))
        return writers * each / (time.perf_counter() - began)

    return {name: rate(operation) for name, operation in OPERATIONS.items()}


if __name__ == "__main__":
    print(json.dumps(measure(sys.argv[1], int(sys.argv[2]), int(sys.argv[3]))))
