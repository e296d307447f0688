"""Reads and overwrites existing files, and prints the rates as JSON. Needs only plain Python.

python3 sealed_files.py create|measure FOLDER
"""

from __future__ import annotations

import json
import os
import random
import sys
import time
from collections.abc import Callable, Sequence
from pathlib import Path

MEGABYTE, MEGABYTES, PAGE, COUNT = 1 << 20, 256, 4096, 500


def rate(operation: Callable[[int], object], numbers: Sequence[int]) -> float:
    began = time.perf_counter()
    for number in numbers:
        operation(number)
    return len(numbers) / (time.perf_counter() - began)


def measure(folder: Path) -> dict[str, float]:
    chance, large = random.Random(1), os.open(folder / "file-large", os.O_RDWR)
    pages = [chance.randrange(MEGABYTES * MEGABYTE // PAGE) * PAGE for _ in range(COUNT)]
    return {
        "read 4 KiB at random": rate(lambda offset: os.pread(large, PAGE, offset), pages),
        "read in order": rate(lambda at: os.pread(large, MEGABYTE, at * MEGABYTE), range(MEGABYTES)),
        "read small files": rate(lambda number: (folder / f"file-{number}").read_bytes(), range(COUNT)),
        "write 4 KiB at random": rate(lambda offset: os.pwrite(large, bytes(PAGE), offset), pages),
        "write in order": rate(lambda at: os.pwrite(large, b"x" * MEGABYTE, at * MEGABYTE), range(MEGABYTES)),
    }


if __name__ == "__main__":
    top = Path(sys.argv[2])
    if sys.argv[1] == "create":
        for name, size in {
            "large": MEGABYTES * MEGABYTE,
            **dict.fromkeys(map(str, range(COUNT)), PAGE),
        }.items():
            (top / f"file-{name}").write_bytes(os.urandom(size))
    print(json.dumps(measure(top)))
