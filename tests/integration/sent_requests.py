"""Counts the requests that a client sends to its bricks, by the client's own statistics.

Each request has one reply. `gluster volume profile` counts more, because a brick takes several steps for some
requests. A round is one request to each brick of a replica set.
"""

from __future__ import annotations

import re
import time
from collections import Counter
from collections.abc import Callable, Iterable, Sequence

from tests.integration.commands import run

BRICKS_OF_A_SET = 3
POLL = "ipc"
"""A client sends these by the clock, to learn of changes and usage."""
RELEASE = "release"
"""Stands for all requests that no caller waits for, which the statistics do not tell apart. They also show
each step of a chain as a request, so this kind is less by what chains have saved, and can be negative."""
QUIET_SECONDS = 1.5
"""Longer than a client waits before it clears a mark and unlocks."""


def answered(profile: str) -> Counter[str]:
    """Returns the replies by kind, from the profiles of translators.

    >>> answered("data-client-0.latency.LOOKUP = AVG:9.5 CNT:23 TOTAL:218 MIN:6 MAX:12")
    Counter({'lookup': 23})
    """
    kinds: Counter[str] = Counter()
    for kind, count in re.findall(r"([A-Z_]+) = AVG:\S+ CNT:(\d+)", profile):
        kinds[kind.lower()] += int(count)
    return kinds


class Tally:
    """Counts for the clients whose mounts of the whole volume are given. `enter` runs a command on their
    machine, because only root there can read `.meta`.

    Reading a client's statistics resets them, so only one tally can count it at a time.
    """

    def __init__(self, enter: Sequence[str], *mounts: str) -> None:
        self._enter, self._mounts, self._sent = enter, mounts, 0
        self._take()

    def _read(self, name: str) -> str:
        files = " ".join(f"{mount}/.meta/graphs/active/*-client-*/{name}" for mount in self._mounts)
        # A read fails while the client loads a new volume file.
        return run(*self._enter, "sh", "-c", f"cat {files} || {{ sleep 1; cat {files}; }}")

    def _take(self) -> Counter[str]:
        kinds = answered(self._read("profile"))
        # A state is cut short while the client closes a file.
        while (states := self._read("private")).count("[xlator.protocol") > states.count("\nmsgs_sent"):
            time.sleep(0.01)
        everything, pings = (
            sum(map(int, re.findall(rf"^{name} = (\d+)", states, re.MULTILINE)))
            for name in ("msgs_sent", "ping_msgs_sent")
        )
        before, self._sent = self._sent, everything - pings
        kinds[RELEASE] = self._sent - before - kinds.total()
        return kinds

    def requests(self) -> Counter[str]:
        """Waits until the clients are quiet. Returns their requests since the last call, without polls."""
        kinds = self._take()
        while True:
            time.sleep(QUIET_SECONDS)
            kinds.update(late := self._take())
            if late.total() - late[POLL] <= 2 * BRICKS_OF_A_SET:
                del kinds[POLL]
                return Counter({kind: count for kind, count in kinds.items() if count})

    def rounds(self, work: Callable[[], object], operations: int = 1) -> dict[str, float]:
        """Returns the rounds of the work for each of its operations, by kind."""
        self.requests()
        work()
        return in_rounds(self.requests().items(), operations)


def in_rounds(requests: Iterable[tuple[str, int]], operations: int) -> dict[str, float]:
    return {kind: count / BRICKS_OF_A_SET / operations for kind, count in requests}
