"""The size of the whole volume, also while a part of it is down."""

from __future__ import annotations

import errno
import os
from dataclasses import dataclass
from pathlib import Path

from . import homes
from .bricks import Bricks


@dataclass(slots=True)
class Capacity:
    root: Path
    _whole: os.statvfs_result | None = None

    def measure(self) -> os.statvfs_result:
        """Returns the last figures that included all replica sets, because GlusterFS silently leaves out one
        that is down. Without any, it takes the sets to be equal. Raises OSError."""
        volume, whole = os.statvfs(self.root), self._whole
        if whole is None or _bytes(volume) < _bytes(whole):
            try:
                Bricks(self.root).rooms()
            except OSError as error:
                if error.errno != errno.ENOTCONN:
                    raise
                return whole or self._extrapolated(volume)
        self._whole = volume
        return volume

    def _extrapolated(self, part: os.statvfs_result) -> os.statvfs_result:
        sets = homes.sets(self.root)
        if not (running := sum(each.room is not None for each in sets)):
            raise OSError(errno.ENOTCONN, "all replica sets are down")
        return os.statvfs_result(
            (*part[:2], *(number * len(sets) // running for number in part[2:8]), *part[8:])
        )


def _bytes(volume: os.statvfs_result) -> int:
    return volume.f_blocks * volume.f_frsize
