"""Heal daemons that are ended before the next start of glusterd, which starts others in their place.

One that answers may still wait for something that never comes: seen on 11.1 after a client died while it
wrote a file that was to be deleted. Nothing was healed any more, and a start of the heal daemon was enough.
"""

from __future__ import annotations

import contextlib
import logging
import os
import signal
from collections.abc import Callable, Iterable
from dataclasses import dataclass, field
from pathlib import Path
from typing import Final

from gluster_sidecar.world.clock import now

from .service import TICKS, Kind, Part, processor_seconds

log = logging.getLogger(__name__)

WINDOW_SECONDS: Final = 60.0
LEAST_SHARE: Final = 0.01
"""Of a core, in a window. A heal takes many times as much, and one that has nothing to do a tenth of it."""
STUCK_SECONDS: Final = 1800.0


@dataclass(slots=True)
class _Window:
    began: float
    spent: float
    idle_since: float


@dataclass(slots=True)
class Progress:
    """Whether heal daemons do anything while entries wait."""

    oldest: Callable[[], float | None]
    """Since when the entry that came first has waited, in seconds of `clock.now`; None: none waits."""
    clock: Callable[[], float] = now
    spent: Callable[[int], float] = processor_seconds
    stuck: frozenset[int] = frozenset()
    _windows: dict[str, _Window] = field(default_factory=dict)
    """By process."""

    def see(self, parts: Iterable[Part]) -> frozenset[int]:
        """Ids of those that were idle for `STUCK_SECONDS` in which an entry waited all the time.

        The entry must have come after the heal daemon: one that nobody can heal is no reason to end them one
        after the other.
        """
        at, oldest, found = self.clock(), self.oldest(), dict[str, _Window]()
        stuck = set[int]()
        for part in parts:
            if part.kind is not Kind.HEALER:
                continue
            before = self._windows.get(part.process)
            window = found[part.process] = before or _Window(at, self.spent(part.pid), at)
            if at - window.began >= WINDOW_SECONDS:
                spent = self.spent(part.pid)
                if spent - window.spent > LEAST_SHARE * (at - window.began):
                    window.idle_since = at
                window.began, window.spent = at, spent
            started = int(part.process.split(".")[1]) / TICKS
            idle = at - window.idle_since >= STUCK_SECONDS
            if idle and oldest is not None and started < oldest <= at - STUCK_SECONDS:
                stuck.add(part.pid)
        self._windows, self.stuck = found, frozenset(stuck)
        return self.stuck


def unknown(proc: Path = Path("/proc")) -> list[int]:
    """Ids of heal daemons that live and that glusterd has forgotten: the file that they note their id in has
    another one, or is gone.

    Each later one finds the socket taken and ends at once, so none that glusterd knows of ever runs. Seen on
    11.1 after a glusterd was away while a brick was replaced ("Failed to create volfile", "Address already in
    use").
    """
    found = []
    for folder in proc.glob("[0-9]*"):
        with contextlib.suppress(OSError, ValueError, IndexError):  # it has ended, or is another program
            words = (folder / "cmdline").read_text().split("\0")
            if words[words.index("--volfile-id") + 1].startswith("shd/"):
                noted = Path(words[words.index("-p") + 1])
                if not noted.exists() or noted.read_text().strip() != folder.name:
                    found.append(int(folder.name))
    return found


def end_useless(stuck: Iterable[int]) -> None:
    """While no glusterd runs that could be starting one."""
    for pids, why in ((unknown(), "glusterd does not know it"), (stuck, "it heals nothing")):
        for pid in pids:
            log.error("heal daemon %d runs, and %s: it is killed", pid, why)
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, signal.SIGKILL)
