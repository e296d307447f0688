"""A monotonic clock that all processes share, and that can skip the time in which all of them sleep."""

import mmap
import time

from gluster_sidecar.common.system import clock

_SKIPPED = memoryview(mmap.mmap(-1, 8)).cast("d")
_real_sleep = time.sleep


def skipped():
    return _SKIPPED[0]


def skip(seconds):
    _SKIPPED[0] += seconds


def install(sleep):
    """Short sleeps stay real, because `subprocess` awaits its programs with them."""
    time.monotonic = clock.now = lambda: time.perf_counter() + skipped()
    time.sleep = lambda seconds: sleep(seconds) if seconds > 0.05 else _real_sleep(seconds)
