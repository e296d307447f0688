"""Tests whether a disk accepts writes by writing to it. A hung disk blocks the writer until it recovers."""

from __future__ import annotations

import errno
import os
import threading
import time
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import Final

DISK_SECONDS: Final = 30.0
"""How long the disk may take for one synced write."""
WRITE_SECONDS: Final = 10.0
"""The interval between test writes."""
DISK_ERRORS: Final = tuple(
    getattr(errno, name)
    for name in ("EIO", "EUCLEAN", "EREMOTEIO", "ENODEV", "ENXIO", "ETIMEDOUT")
    if hasattr(errno, name)  # the tests import this on macOS too
)


@dataclass(slots=True)
class DiskProbe:
    """Repeatedly writes and syncs a few bytes, in a thread that may hang."""

    file: Path
    clock: Callable[[], float] = time.monotonic
    took: Callable[[float], None] = lambda seconds: None
    """Receives the duration of each write that succeeded."""
    _since: float | None = None
    _last_error: str = ""
    _error: str = ""
    """Set only if the last two writes failed, because a single failure may be transient."""

    def run(self, stop: threading.Event) -> None:
        while not stop.is_set():
            self._since = self.clock()
            before, self._last_error = self._last_error, ""
            try:
                self.write()
                self.took(self.clock() - self._since)
            except OSError as error:
                if error.errno in DISK_ERRORS:  # a full or read-only disk is reported elsewhere
                    self._last_error = f"the disk refuses synced writes: {error.strerror}"
            self._error = self._last_error if before else ""
            self._since = None
            stop.wait(WRITE_SECONDS)

    def write(self) -> None:
        """Overwrites the same bytes, so that the write needs no space and no journal entry."""
        handle = os.open(self.file, os.O_WRONLY | os.O_CREAT | os.O_CLOEXEC, 0o600)
        try:
            os.pwrite(handle, b"written to see whether this disk takes writes\n", 0)
            os.fdatasync(handle)
        finally:
            os.close(handle)

    def wrong(self) -> str:
        """Returns why the disk accepts no writes, or an empty string if no problem is known."""
        since = self._since
        if since is not None and self.clock() - since > DISK_SECONDS:
            return f"the disk has not taken a synced write for {DISK_SECONDS:.0f} s"
        return self._error
