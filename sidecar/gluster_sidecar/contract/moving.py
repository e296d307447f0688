"""How long data takes to move between sets, for the preview and the status. Pure."""

from __future__ import annotations

import math
from bisect import bisect_left
from collections.abc import Iterable
from typing import Final

MEGABYTES_A_SECOND: Final = 50
"""An assumption, as in the stack's `DRAIN_MINUTES`."""
FILES_A_SECOND: Final = 70
"""Between what `make bench` measures on an idle volume and on a busy one."""
_HANDLE_FOLDERS: Final = 1 << 16


def seconds_for(*, size: int = 0, files: int = 0) -> float:
    return size / (MEGABYTES_A_SECOND * 10**6) + files / FILES_A_SECOND


def files_in_set(used_inodes: Iterable[int | None]) -> int:
    """Estimates the files of a set from its disks; 0 if none is known.

    A brick also has inodes for the folders of its handles, which it creates as files fall into them. Old
    bricks may be on a disk too, so the emptiest counts.

    >>> files_in_set([45_800, None]), files_in_set([2_000_000, 1_065_536]), files_in_set([None])
    (25010, 1000001, 0)
    """
    inodes = min((used for used in used_inodes if used is not None), default=0)
    return bisect_left(
        range(inodes),
        float(inodes),
        key=lambda files: files - _HANDLE_FOLDERS * math.expm1(-files / _HANDLE_FOLDERS),
    )
