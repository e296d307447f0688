"""Passes the latencies from GlusterFS's own profile to the sidecar, if the volume has
`volume_options.LATENCY`.

The brick writes its profile to the data disk. A scrape must not read it there, because the disk may hang.
"""

from __future__ import annotations

import contextlib
import re
import threading
from collections.abc import Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import Final

from gluster_sidecar.common.system import latency

READ_SECONDS: Final = 5.0
_MEAN: Final = re.compile(r'\.inter\.fop\.(\w+)\.latency_ave_usec": (\d+\.\d+),')
"""The mean over the last interval. Despite the key, GlusterFS 11 writes nanoseconds."""


@dataclass(slots=True)
class Profile:
    folder: Path
    """Where bricks write their profiles."""
    files: Mapping[str, Path]
    """Where the latency of each operation goes."""
    _changed: dict[Path, int] = field(default_factory=dict)

    def run(self, stop: threading.Event) -> None:
        while not stop.wait(READ_SECONDS):
            with contextlib.suppress(OSError):  # the disk probe reports a failing disk
                self.turn()

    def turn(self) -> None:
        """Reads only profiles that changed since the last turn, because a stopped brick leaves its file."""
        before = self._changed
        self._changed = {dump: dump.stat().st_mtime_ns for dump in self.folder.glob("glusterfsd_*.dump")}
        for dump, changed in self._changed.items():
            if before.get(dump, changed) == changed:
                continue
            for operation, mean in _MEAN.findall(dump.read_text(errors="replace")):
                if operation in self.files and float(mean):  # 0 means that there was no request
                    latency.record(self.files[operation], float(mean) / 1e9)
