"""Takes a file's lock without waiting."""

from __future__ import annotations

import fcntl


def try_lock(handle: int) -> bool:
    """Returns False if somebody else has a lock. Raises OSError."""
    try:
        fcntl.flock(handle, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError:
        return False
    return True
