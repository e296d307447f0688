"""The clock for leases and for the age of evidence."""

from __future__ import annotations

import time
from typing import Final

_CLOCK: Final = getattr(time, "CLOCK_BOOTTIME", time.CLOCK_MONOTONIC)  # the simulations run on macOS too


def now() -> float:
    """Returns the seconds of a clock that all containers of a Kubernetes node share and that cannot be set.

    Unlike `time.monotonic`, it runs while the Kubernetes node is suspended (clock_gettime(2)). Otherwise a
    resumed leader would rely on a lease that expired long ago.
    """
    return time.clock_gettime(_CLOCK)
