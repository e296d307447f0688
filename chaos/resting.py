"""Files that are written before the faults, and that nothing may change. They give the heals work.

Needs only plain Python, because a pod runs it. `compare` prints a line for each difference:

    python3 -m chaos.resting create|compare FOLDER COUNT
"""

from __future__ import annotations

import hashlib
import os
import stat
import sys
from collections.abc import Iterable, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from chaos.scan import name_of

FILES_PER_FOLDER = 10
LARGEST_BYTES = 4096
MODE = 0o600
THREADS = 8
WRONG = "has other contents"


def create(top: Path, count: int) -> None:
    """Raises OSError."""

    def fill(folder: Path, names: Sequence[str]) -> None:
        folder.mkdir()
        for name in names:
            with open(os.open(folder / name, os.O_WRONLY | os.O_CREAT | os.O_EXCL, MODE), "wb") as file:
                file.write(_contents(folder / name))

    top.mkdir(parents=True)
    layout = _layout(top, count)
    with ThreadPoolExecutor(THREADS) as pool:
        list(pool.map(fill, layout, layout.values()))


def compare(top: Path, count: int) -> list[str]:
    """Returns how the folder differs from what `create` left."""

    def differences(folder: Path, names: Sequence[str]) -> list[str]:
        return [*_of_listing(folder, names), *(line for name in names for line in _of_file(folder / name))]

    layout = _layout(top, count)
    with ThreadPoolExecutor(THREADS) as pool:
        below = [line for lines in pool.map(differences, layout, layout.values()) for line in lines]
    return [*_of_listing(top, (folder.name for folder in layout)), *below]


def _layout(top: Path, count: int) -> dict[Path, list[str]]:
    names = [f"file-{number}" for number in range(count)]
    starts = range(0, count, FILES_PER_FOLDER)
    return {top / str(start): names[start : start + FILES_PER_FOLDER] for start in starts}


def _contents(path: Path) -> bytes:
    stream = hashlib.shake_128(bytes(path))
    return stream.digest(1 + int.from_bytes(stream.digest(2)) % LARGEST_BYTES)


def _of_listing(folder: Path, names: Iterable[str]) -> Iterator[str]:
    try:
        if sorted(os.listdir(folder)) != sorted(names):
            yield f"{folder}: lists other names"
    except OSError as error:
        yield f"{folder}: {name_of(error)}"


def _of_file(path: Path) -> Iterator[str]:
    try:
        if path.read_bytes() != _contents(path):
            yield f"{path}: {WRONG}"
        if path.lstat().st_mode != stat.S_IFREG | MODE:
            yield f"{path}: has another mode"
    except OSError as error:
        yield f"{path}: {name_of(error)}"


if __name__ == "__main__":
    action, place, files = sys.argv[1:]
    if action == "create":
        create(Path(place), int(files))
    else:
        sys.stdout.writelines(f"{line}\n" for line in compare(Path(place), int(files)))
