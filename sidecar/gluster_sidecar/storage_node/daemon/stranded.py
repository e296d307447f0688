"""Finds the entries on a stopped brick that blame another copy.

With two copies, a partitioned node keeps accepting writes. If a spare replaces it meanwhile, nothing heals
those writes. An operator can list the entries in the `glusterd` container:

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

from gluster_sidecar.common.gluster.gfid import MARK, path_of
from gluster_sidecar.common.gluster.pending_index import INDEX, MOST_ENTRIES, attributes, scan
from gluster_sidecar.common.system import brick_folders, fingerprints
from gluster_sidecar.common.system.run_files import STRANDED_FILE, put
from gluster_sidecar.contract import LEFT_NAMES, format_left

log = logging.getLogger(__name__)

LOOK_SECONDS: Final = 2.0
OWN_NAME: Final = ".glusterfs/client-name"
"""A file in a brick that holds its client name, which glusterd forgets when the brick is replaced."""


@dataclass(slots=True)
class StrandedFileReporter:
    mount: str
    """The mount point of the disk."""
    running: Callable[[], Iterable[str]]
    """`PROCESS PATH` of each brick that runs."""
    client_name: Callable[[str], str | None]
    """Returns the client name of the brick with that path, while it is in the volume."""
    file: Path = Path(STRANDED_FILE)
    _told: dict[str, fingerprints.FileFingerprint] | None = field(default=None, init=False)
    """Fingerprints of the indices when the file was last written."""

    def run(self, stop: threading.Event) -> None:
        while not stop.wait(LOOK_SECONDS):
            try:
                self.report()
            except OSError as error:
                log.warning("old bricks cannot be read: %s", error)

    def report(self) -> None:
        """Writes `Own.stranded`, if an index has changed. Raises OSError."""
        running = {line.partition(" ")[2] for line in self.running()}
        for brick in running:
            if not _own_name(brick) and (name := self.client_name(brick)):
                put(Path(brick, OWN_NAME), name)
        idle = set(brick_folders.bricks_at(self.mount)) - running
        indices = {brick: mark for brick in idle if (mark := fingerprints.of_file(f"{brick}/{INDEX}"))}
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
    """Returns the GFIDs of up to `most` entries of the brick that blame another copy. Raises OSError.

    A mark against the brick itself does not count. `replace-brick` leaves one on an old brick that still
    runs, because the new brick inherits its name.
    """
    own = MARK + _own_name(brick)
    scanned = scan(brick, lambda entry: {k: v for k, v in attributes(entry).items() if k != own}, most)
    if scanned is None:
        raise OSError(f"{brick}/{INDEX} cannot be read")
    return scanned.entries


def _own_name(brick: str) -> str:
    try:
        return Path(brick, OWN_NAME).read_text()
    except FileNotFoundError:
        return ""


def main(words: list[str]) -> str | None:
    """Prints the paths of the stranded entries. Returns an error message, or None."""
    if len(words) != 1:
        return "name one brick folder, such as /data/brick"
    try:
        for path in sorted(path_of(words[0], gfid) for gfid in blaming(words[0], sys.maxsize)):
            print(path)
    except OSError as error:
        return str(error)
    return None
