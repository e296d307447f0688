"""Checks whether a file system responds, from a child process that may hang.

Once a FUSE server has taken a process's request, even SIGKILL does not end the process until the server
answers. So a child makes the call, and a hung file system has at most one such child: every caller takes a
lock, and the child holds that lock until it exits.
"""

from __future__ import annotations

import contextlib
import os
import time
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Final

from gluster_sidecar.errors import SidecarError

from . import processes
from .file_locks import try_lock

POLL_SECONDS: Final = 0.02
"""The interval between attempts to take the lock."""
_STAT: Final = ("stat", "-f", "-c", "%S %b %f %a %c %d")


class FileSystemError(SidecarError):
    """The file system answers with an error."""


class FileSystemTimeout(FileSystemError):
    """The file system does not answer in time, or an earlier request to it still hangs."""


@dataclass(frozen=True, slots=True)
class Usage:
    """Usage as `df` reports it; sizes in bytes."""

    total: int
    free: int
    available: int
    inodes: int
    free_inodes: int


def ask(path: str, seconds: float, lock: Path) -> Usage:
    """Returns the usage of the file system at `path` within `seconds`. Raises FileSystemError."""
    end = time.monotonic() + seconds
    with turn(lock, seconds) as held:
        try:
            answer = processes.run([*_STAT, path], end - time.monotonic(), holds=[held])
        except processes.NoAnswer as error:
            raise FileSystemTimeout(f"no answer within {seconds:.0f} s: {error}") from error
    if answer.status != 0:
        raise FileSystemError(answer.errors.strip())
    size, blocks, free, available, inodes, free_inodes = map(int, answer.output.split())
    return Usage(blocks * size, free * size, available * size, inodes, free_inodes)


@contextmanager
def turn(lock: Path, seconds: float) -> Iterator[int]:
    """Takes an exclusive lock on `lock` (a folder, or a file that is created if missing). Yields the
    descriptor that a child must inherit to hold the lock for as long as it lives. Raises
    FileSystemTimeout."""
    with contextlib.suppress(FileExistsError):
        os.close(os.open(lock, os.O_CREAT | os.O_EXCL | os.O_CLOEXEC, 0o600))
    handle = os.open(lock, os.O_RDONLY | os.O_CLOEXEC)
    try:
        end = time.monotonic() + seconds
        while not try_lock(handle):
            if time.monotonic() >= end:
                raise FileSystemTimeout("an earlier request to it has had no answer yet")
            time.sleep(POLL_SECONDS)
        yield handle
    finally:
        os.close(handle)
