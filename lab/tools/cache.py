"""Cache folders that are keyed by their inputs (pins) and created atomically.

Each is named `<cache>/<kind>-<first 16 hex digits of the sha256 of its pins>` and shared by all labs of a
user. A folder is built under a temporary name and renamed when complete, so an interrupted build never looks
finished. The next build starts from scratch.
"""

from __future__ import annotations

import fcntl
import hashlib
import math
import os
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from functools import cache
from pathlib import Path
from typing import Final

from lab.errors import LabError
from lab.trees import remove_tree

KEEP: Final = 2
"""The number of generations per kind that are kept regardless of age, because two checkouts may alternate."""
KEEP_SECONDS: Final = 24 * 3600
"""A running lab may still start programs from a folder used within this time."""

Pin = str | Path
"""An input of a cache key: a string, or the content of a file or folder."""


def root() -> Path:
    base = os.environ.get("XDG_CACHE_HOME")
    return (Path(base) if base else Path.home() / ".cache").absolute() / "gluster-stack"


def logs() -> Path:
    """Where builds leave their output."""
    folder = root() / "logs"
    folder.mkdir(parents=True, exist_ok=True)
    return folder


def digest(*pins: Pin) -> str:
    """Hashes the pins to 16 hex digits. File names count inside a folder, but not for a single file."""
    sha = hashlib.sha256()
    for pin in pins:
        for name, content in _content(pin):
            for part in (name, content):
                sha.update(len(part).to_bytes(8, "big") + part)
    return sha.hexdigest()[:16]


def _content(pin: Pin) -> Iterator[tuple[bytes, bytes]]:
    if isinstance(pin, str):
        yield b"", pin.encode()
    elif pin.is_dir():
        for file in sorted(path for path in pin.rglob("*") if path.is_file()):
            if "__pycache__" not in file.parts:
                yield str(file.relative_to(pin)).encode(), file.read_bytes()
    else:
        yield b"", pin.read_bytes()


def folder(kind: str, *pins: Pin) -> Path:
    """Where the folder is, or will be."""
    return root() / f"{kind}-{digest(*pins)}"


def obtain(target: Path, make: Callable[[Path], None], keep_seconds: float = KEEP_SECONDS) -> Path:
    """Returns `target`, calling `make` to fill it if it does not exist. Exceptions from `make` propagate.

    `make` receives an empty folder that will be renamed, so its output must not contain that path. Concurrent
    callers for the same folder wait for the first.
    """
    if not target.is_dir():
        with locked(target):
            if not target.is_dir():
                draft = target.with_name(target.name + ".new")
                remove_tree(draft)
                draft.mkdir(parents=True)
                make(draft)
                draft.rename(target)
        prune(target, keep_seconds)
    os.utime(target)
    return target


@cache
def hold(target: Path) -> Path:
    """Protects the folder from `prune` until this process ends, and returns it. Raises OSError."""
    fcntl.flock(os.open(target, os.O_RDONLY), fcntl.LOCK_SH)
    return target


@contextmanager
def locked(target: Path) -> Iterator[None]:
    """Holds an exclusive lock for the target. The kernel releases it if the process dies."""
    locks = root() / "locks"
    locks.mkdir(parents=True, exist_ok=True)
    with (locks / target.name).open("w") as handle:
        fcntl.flock(handle, fcntl.LOCK_EX)
        yield


def prune(newest: Path, keep_seconds: float) -> None:
    """Removes generations of this kind that were unused for `keep_seconds`, except the latest `KEEP` and
    those that a process holds."""
    os.utime(newest)
    kind = newest.name.rpartition("-")[0]
    # A generation is `kind-digest`; a kind whose name begins with this one's is another kind.
    others = [p for p in newest.parent.glob(f"{kind}-*") if p.name.rpartition("-")[0] == kind and p != newest]
    used = {path: _last_used(path) for path in others}
    now = newest.stat().st_mtime
    for number, old in enumerate(sorted(others, key=lambda path: -used[path]), start=1):
        if number >= KEEP and now - used[old] > keep_seconds:
            _remove_unless_held(old)


def _remove_unless_held(old: Path) -> None:
    with suppress(FileNotFoundError, BlockingIOError, LabError):
        handle = os.open(old, os.O_RDONLY)
        try:
            fcntl.flock(handle, fcntl.LOCK_EX | fcntl.LOCK_NB)
            remove_tree(old)
        finally:
            os.close(handle)


def _last_used(path: Path) -> float:
    """Returns seconds since the epoch, or infinity for a draft that another process has just renamed."""
    try:
        return path.stat().st_mtime
    except FileNotFoundError:
        return math.inf
