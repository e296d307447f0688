"""Entries that a brick which no longer runs has, and that it knows another copy to lack.

With two copies, a node that is cut off goes on taking writes. If a spare takes its place meanwhile, nothing
heals these. An operator lists all of them in the container `glusterd`:

    python3 -m gluster_sidecar.daemon.stranded /data/brick
"""

from __future__ import annotations

import logging
import sys
import threading
from collections.abc import Callable, Iterable
from dataclasses import dataclass, field
from pathlib import Path
from typing import Final

from gluster_sidecar.contract import LEFT_NAMES, format_left
from gluster_sidecar.world import disk
from gluster_sidecar.world.entries import path_of
from gluster_sidecar.world.run_files import STRANDED_FILE, put

from .evidence import INDEX, MOST_ENTRIES, scan

log = logging.getLogger(__name__)

LOOK_SECONDS: Final = 2.0


@dataclass(slots=True)
class Stranded:
    mount: str
    """Of the disk."""
    running: Callable[[], Iterable[str]]
    """`PROCESS PATH` of each brick that runs."""
    file: Path = Path(STRANDED_FILE)
    _told: dict[str, disk.FileMark] | None = field(default=None, init=False)
    """The indices that the file is about."""

    def run(self, stop: threading.Event) -> None:
        while not stop.wait(LOOK_SECONDS):
            try:
                self.tell()
            except OSError as error:
                log.warning("old bricks cannot be read: %s", error)

    def tell(self) -> None:
        """Writes `Own.stranded`, if an index has changed. Raises OSError."""
        idle = set(disk.bricks_at(self.mount)) - {line.partition(" ")[2] for line in self.running()}
        indices = {brick: mark for brick in idle if (mark := disk.mark(f"{brick}/{INDEX}"))}
        if indices != self._told:
            found = {brick: sorted(blaming(brick)) for brick in indices}
            named = {
                brick: (len(gfids), sorted(path_of(brick, gfid) for gfid in gfids[:LEFT_NAMES]))
                for brick, gfids in found.items()
                if gfids
            }
            put(self.file, format_left(named))
            self._told = indices


def blaming(brick: str, most: int = MOST_ENTRIES) -> frozenset[str]:
    """GFIDs of its entries that blame another copy, at most so many. Raises OSError."""
    scanned = scan(brick, most=most)
    if scanned is None:
        raise OSError(f"{brick}/{INDEX} cannot be read")
    return scanned.entries


def main(words: list[str]) -> str | None:
    """Prints their paths; returns what went wrong."""
    if len(words) != 1:
        return "name one brick folder, such as /data/brick"
    try:
        for path in sorted(path_of(words[0], gfid) for gfid in blaming(words[0], sys.maxsize)):
            print(path)
    except OSError as error:
        return str(error)
    return None


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
