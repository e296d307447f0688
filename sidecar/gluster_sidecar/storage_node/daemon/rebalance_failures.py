"""Finds the files that the last rebalance or brick removal did not move. Only its log names them and the
cause.

Each node moves the files of its own bricks, and writes that log (dht-rebalance.c of GlusterFS).
"""

from __future__ import annotations

import json
import re
import threading
from dataclasses import dataclass
from pathlib import Path
from typing import Final

from gluster_sidecar.common.system.logs import FOLDER
from gluster_sidecar.common.system.run_files import UNMOVED_FILE, put

EVERY_SECONDS: Final = 10.0
MOST_BYTES: Final = 1 << 20
"""How much of the end of the log is read."""
NAMED: Final = 4
BEGAN: Final = "Started running "
"""Every GlusterFS program logs this first."""
LEFT: Final = re.compile(r"File migration skipped for (/.*)\.|migrate-data failed for (/.*?)(?: \[(.+)\])?")
"""Matches the line logged for every unmoved file. It includes a reason only for an error."""
REASONS: Final = {
    "it is locked": re.compile(r"Migrate file failed: (/.*): File has locks\..*"),
    "it has several names": re.compile(r"Migration skipped for:(/.*): file has hardlinks"),
    "the other disks are fuller": re.compile(r".* name:\((/.*)\)\} would result in .*"),
}
HOLDER: Final = re.compile(r"(/.*) is locked by CTX_ID:.*-HOST:(\S+)-PC_NAME:\S+")
"""Logged by patches/dht-lock-holders.patch. A client has the host name of its Kubernetes node."""


def unmoved(log: str) -> list[str]:
    """Returns the first few unmoved files of the last run in the log, each with the reason if known.

    >>> told = ("Started running x", "Migrate file failed: /a b: File has locks. Skipping file migration")
    >>> left = ("File migration skipped for /a b. ", "migrate-data failed for /c")
    >>> unmoved("\\n0-data-dht: ".join((*told, *left)))
    ['/a b: it is locked', '/c']
    """
    why, found = dict[str, str](), dict[str, str]()
    for line in log.rpartition(BEGAN)[2].splitlines():
        said = line.partition("-dht: ")[2].strip()
        for reason, words in REASONS.items():
            if match := words.fullmatch(said):
                why[match[1]] = reason
        if match := HOLDER.fullmatch(said):
            why[match[1]] = f"it is locked on node {match[2]}"
        if match := LEFT.fullmatch(said):
            file = match[1] or match[2]
            found[file] = match[3] or why.get(file, "")
    return [f"{file}: {reason}" if reason else file for file, reason in found.items()][:NAMED]


@dataclass(slots=True)
class RebalanceFailureReporter:
    """Reads the log whenever its size changes, and reports to the sidecar."""

    log: Path
    file: Path = Path(UNMOVED_FILE)
    _read: int = -1
    _told: list[str] | None = None

    def run(self, stop: threading.Event) -> None:
        while not stop.wait(EVERY_SECONDS):
            self.report()

    def report(self) -> None:
        """Raises OSError if the log cannot be read."""
        size = self.log.stat().st_size if self.log.exists() else 0
        if size == self._read:
            return
        found = unmoved(_end(self.log, size)) if size else []
        if found != self._told:
            put(self.file, json.dumps(found))
        self._read, self._told = size, found


def log_of(volume: str) -> Path:
    """Returns the log file of rebalances and brick removals."""
    return FOLDER / f"{volume}-rebalance.log"


def _end(log: Path, size: int) -> str:
    with log.open("rb") as file:
        file.seek(max(0, size - MOST_BYTES))
        return file.read(MOST_BYTES).decode(errors="surrogateescape")
