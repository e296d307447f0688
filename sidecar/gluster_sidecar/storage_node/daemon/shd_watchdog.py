"""Finds stuck or orphaned heal daemons, and kills them before glusterd next starts and replaces them.

A heal daemon that answers may still be blocked forever, for instance by the lock of a dead client. All
healing then stops until the heal daemon is restarted.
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

from gluster_sidecar.common.system.clock import now

from .liveness import TICKS, GlusterProcess, Kind, processor_seconds

log = logging.getLogger(__name__)

WINDOW_SECONDS: Final = 60.0
LEAST_SHARE: Final = 0.01
"""The share of a core per window that counts as work. A heal uses many times that, an idle daemon a tenth."""
STUCK_SECONDS: Final = 1800.0


@dataclass(slots=True)
class _Window:
    began: float
    spent: float
    idle_since: float


@dataclass(slots=True)
class HealWatchdog:
    """Tracks whether heal daemons do any work while heals are pending."""

    oldest: Callable[[], float | None]
    """Returns since when the oldest entry has been pending, in seconds of `clock.now`; None if none is."""
    clock: Callable[[], float] = now
    spent: Callable[[int], float] = processor_seconds
    stuck: frozenset[int] = frozenset()
    _windows: dict[str, _Window] = field(default_factory=dict)
    """By process."""

    def see(self, parts: Iterable[GlusterProcess]) -> frozenset[int]:
        """Returns the PIDs of heal daemons that were idle for `STUCK_SECONDS` while an entry was pending.

        The heal daemon must have started before the entry was that old, so an unhealable entry causes only
        one restart.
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
            if idle and oldest is not None and started < oldest + STUCK_SECONDS <= at:
                stuck.add(part.pid)
        self._windows, self.stuck = found, frozenset(stuck)
        return self.stuck


def find_orphans(proc: Path = Path("/proc")) -> list[int]:
    """Returns the PIDs of running heal daemons that glusterd has forgotten: their PID file is missing or
    holds another PID.

    Each later heal daemon finds the socket taken and exits, so none that glusterd knows ever runs. That
    follows if a glusterd was down while a brick was replaced ("Address already in use").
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


def kill_orphaned_and_stuck(stuck: Iterable[int]) -> None:
    """Kills forgotten and stuck heal daemons. glusterd must be stopped, or it could be starting one."""
    for pids, why in ((find_orphans(), "glusterd does not know it"), (stuck, "it heals nothing")):
        for pid in pids:
            log.error("heal daemon %d runs, and %s: it is killed", pid, why)
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, signal.SIGKILL)
