"""The clock for leases and for the age of evidence."""

from __future__ import annotations

import time


def now() -> float:
    """Seconds of a clock that all containers of a machine share, and that nobody sets.

    It goes on while the machine is suspended, and `time.monotonic` does not (clock_gettime(2)): a leader
    would wake up and believe in a lease that ran out long ago.
    """
    return time.clock_gettime(time.CLOCK_BOOTTIME)
