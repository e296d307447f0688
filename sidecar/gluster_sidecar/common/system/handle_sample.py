"""Estimates how many files a brick has, from a sample of its handles. Only reads.

Each file and folder has one handle, `.glusterfs/ab/cd/abcd...`, named after its random GFID. So the first
folders of handles are a fair sample, and the same one on each copy of a set. The disk's used inodes would
also count old bricks, the kubelet's files, and the handle folders that deleted files have left.
"""

from __future__ import annotations

import os
import time
from typing import Final

FOLDERS: Final = 256
"""On each of the two levels."""
MOST_FOLDERS: Final = 2048
"""Typically gives a count within 2 %. It is rougher for a few files on a brick that once had many."""
MOST_HANDLES: Final = 16_384
"""A sample of this size is within about 1 %."""
MOST_SECONDS: Final = 1.0


def count_files(brick: str, seconds: float = MOST_SECONDS) -> int | None:
    """Counts files and folders alike, and hard links once. Returns None if the brick cannot be read in that
    time. The next call gets further, because the kernel caches what was read."""
    deadline, folders, handles = time.monotonic() + seconds, 0, 0
    try:
        upper = set(os.listdir(f"{brick}/.glusterfs"))
        for first in (first for first in range(FOLDERS) if f"{first:02x}" in upper):
            lower = set(os.listdir(f"{brick}/.glusterfs/{first:02x}"))
            # 00/00 has the handles with fixed GFIDs, such as the root's.
            for second in (n for n in range(0 if first else 1, FOLDERS) if f"{n:02x}" in lower):
                if time.monotonic() >= deadline:
                    return None
                handles += len(os.listdir(f"{brick}/.glusterfs/{first:02x}/{second:02x}"))
                folders += 1
                if handles >= MOST_HANDLES:
                    return handles * FOLDERS**2 // (first * FOLDERS + second)
            if folders >= MOST_FOLDERS:
                return handles * FOLDERS // (first + 1)
    except OSError:
        return None
    return handles
