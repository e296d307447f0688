"""Fills the disks of a cluster of two storage nodes."""

import os
from contextlib import contextmanager
from pathlib import Path


@contextmanager
def full_disks(lab, percent=99.5):
    """By default it leaves less than the bricks' reserve, as applications would."""
    fillers = [Path(lab.disk_root(node), "filler") for node in (1, 2)]
    try:
        for filler in fillers:
            with filler.open("wb") as file:
                disk = os.fstatvfs(file.fileno())
                left = int(disk.f_blocks * (100 - percent) / 100)
                os.posix_fallocate(file.fileno(), 0, (disk.f_bfree - left) * disk.f_frsize)
        yield
    finally:
        for filler in fillers:
            filler.unlink(missing_ok=True)
