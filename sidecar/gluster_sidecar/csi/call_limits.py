"""Limits how long calls wait for volumes that may hang.

The plugin serves the kubelet with a fixed number of workers, and a call to a hung volume blocks one. So a
call gets a long timeout only while there are spare workers, and never for a volume that is known to hang.
"""

from __future__ import annotations

import threading
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Final

WORKERS: Final = 16
"""The number of the plugin's worker threads."""
WAITERS: Final = 10
"""The maximum number of concurrent calls with a long timeout."""
SHORT_SECONDS: Final = 2.0
"""The timeout for a volume that is known to hang, or while too many calls are waiting. The kubelet retries
within two minutes."""


class CallLimiter:
    """Thread-safe."""

    def __init__(self, waiters: int = WAITERS) -> None:
        self._free = threading.BoundedSemaphore(waiters)

    @contextmanager
    def timeout(self, seconds: float, *, hangs: bool) -> Iterator[float]:
        """How many seconds the caller may wait, `seconds` at most."""
        if hangs or not self._free.acquire(blocking=False):
            yield min(seconds, SHORT_SECONDS)
            return
        try:
            yield seconds
        finally:
            self._free.release()
