"""Gets a command of restic past the locks in the repository."""

from __future__ import annotations

import contextlib
import json
import time
from collections.abc import Callable, Collection
from dataclasses import dataclass
from typing import Final, TypeVar

from gluster_sidecar.errors import MALFORMED_OBJECT_ERRORS

from .restic import Failed, Locked, Restic, Say

T = TypeVar("T")

LOCK_SECONDS: Final = 35 * 60.0
"""restic takes a lock for stale after 30 minutes without a renewal."""
LOCK_PAUSE: Final = 10.0


@dataclass(frozen=True, slots=True)
class Locks:
    restic: Restic
    say: Say
    ended: Collection[str]
    """The hosts whose locks are known to be stale."""
    seconds: float

    def run(self, command: Callable[[], T]) -> T:
        """Runs the command. Removes stale locks that keep it from running, and waits for the others."""
        end, attempts = time.monotonic() + self.seconds, 0
        while True:
            try:
                return command()
            except Locked as locked:
                attempts += 1
                if attempts == 2:
                    self.say(f"Waiting: {locked}")
                if attempts > 1 and time.monotonic() > end:
                    raise Locked(f"{locked}; end that program, or run `restic unlock --remove-all`") from None
                time.sleep(LOCK_PAUSE if attempts > 1 else 0)
                self._remove_stale_locks()

    def _remove_stale_locks(self) -> None:
        before = self._locks()
        self.restic.run("unlock")
        hosts = set(map(self._holder, left := self._locks()))
        if hosts and hosts <= set(self.ended):
            self.restic.run("unlock", "--remove-all")
            self.say(f"Removed the stale lock of {', '.join(sorted(hosts))}")
        elif before - left:
            self.say("Removed a lock that had not been renewed for 30 minutes")

    def _locks(self) -> set[str]:
        return {line for line in self.restic.run("list", "locks", "--no-lock") if isinstance(line, str)}

    def _holder(self, lock: str) -> str:
        """Returns the host of a lock; empty if it has gone meanwhile."""
        with contextlib.suppress(Failed, *MALFORMED_OBJECT_ERRORS):
            return str(json.loads("".join(self.restic.run("cat", "lock", lock, "--no-lock")))["hostname"])
        return ""
