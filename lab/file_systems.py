"""Shuts down a mounted file system, as if its disk was pulled."""

from __future__ import annotations

import errno
import fcntl
import os
import struct
from typing import Final

SHUTDOWN: Final = 0x8004587D
"""FS_IOC_SHUTDOWN, which xfstests uses to simulate a power cut. ext4 and xfs support it."""
NO_LOG_FLUSH: Final = 2
"""Discards everything that is only in memory, including the journal's next transaction."""


def shut_down(root: str) -> None:
    """Makes the file system at `root` fail all I/O until it is mounted again. Unsynced writes are lost."""
    try:
        place = os.open(root, os.O_RDONLY)
    except OSError as error:
        if error.errno != errno.EIO:
            raise
        return  # xfs opens nothing once it is shut down
    try:
        fcntl.ioctl(place, SHUTDOWN, struct.pack("I", NO_LOG_FLUSH))
    finally:
        os.close(place)
