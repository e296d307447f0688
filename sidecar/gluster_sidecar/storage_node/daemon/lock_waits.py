"""Names the paths and Kubernetes nodes of requests that have been waiting for a brick's internal lock for
long.

The bricks list them (patches/locks-long-waits.patch). Only this container can find the path of a GFID.
"""

from __future__ import annotations

import json
import re
import threading
from collections.abc import Callable, Iterable, Iterator
from contextlib import suppress
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from typing import Final

from gluster_sidecar.common.formats.lock_waits import LockWait
from gluster_sidecar.common.gluster.gfid import path_of
from gluster_sidecar.common.system.run_files import LOCK_WAITS_FILE, put

from .liveness import GlusterProcess

EVERY_SECONDS: Final = 2.0
LONG_SECONDS: Final = 60
NAMED: Final = 4
REPORTS: Final = "lock-waits.*[0-9]"
"""Beside `LOCK_WAITS_FILE`. The suffix is the brick's process ID."""
_WAIT: Final = re.compile(r"(\d+)\t([0-9a-f-]{36})\t([^\t]*)\t([^\t]*)\t(.*)", re.DOTALL)
_NODE_NAME: Final = re.compile(r"-HOST:(\S+?)-PC_NAME:")
"""A client has the host name of its Kubernetes node."""


def long_waits(report: str, path: Callable[[str], str]) -> Iterator[str]:
    """Yields a line for each long wait in a brick's report. `path` resolves a GFID.

    >>> client = "CTX_ID:1-GRAPH_ID:0-PID:7-HOST:{}-PC_NAME:data-client-0-RECON_NO:-0".format
    >>> wait = "\\t".join(("{}", "0" * 36, client("kn1"), client("kn2"), "{}\\0")).format
    >>> [*long_waits(wait(59, "short") + wait(60, "t") + "damaged", lambda _: "/a")]
    ['/a/t: kn1 waits for kn2']
    """
    for found in filter(None, map(_WAIT.fullmatch, report.split("\0"))):
        seconds, gfid, waiter, holder, name = found.groups()
        if int(seconds) >= LONG_SECONDS:
            where = f"{path(gfid).rstrip('/')}/{name}" if name else path(gfid)
            yield str(LockWait(where, _node_name(waiter), _node_name(holder)))


def _node_name(client: str) -> str:
    found = _NODE_NAME.search(client)
    return found[1] if found else "unknown"


@dataclass(slots=True)
class LockWaits:
    parts: Callable[[], Iterable[GlusterProcess]]
    file: Path = Path(LOCK_WAITS_FILE)
    _told: list[str] | None = None

    def run(self, stop: threading.Event) -> None:
        while not stop.wait(EVERY_SECONDS):
            self.report()

    def report(self) -> None:
        """Also removes what a dead brick has left, before its process ID is used again. Raises OSError."""
        found = set[str]()
        reports = [*self.file.parent.glob(REPORTS)]
        bricks = {f".{part.pid}": part.path for part in self.parts()} if reports else {}
        for report in reports:
            with suppress(FileNotFoundError):  # the wait has just ended
                if brick := bricks.get(report.suffix):
                    text = report.read_text(errors="surrogateescape")
                    found.update(long_waits(text, partial(path_of, brick)))
                else:
                    report.unlink()
        if (named := sorted(found)[:NAMED]) != self._told:
            put(self.file, json.dumps(named))
        self._told = named
