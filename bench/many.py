"""Forms and grows a large pool in namespaces of one machine, and replaces a disk (`make bench`, `many`).

All daemons and sidecars share a few cores, so elapsed time reflects the machine. The sidecars' CPU time shows
how the cost grows with the number of nodes.
"""

from __future__ import annotations

import time
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path
from typing import Final

from bench.sidecars import AS_SHIPPED, processor_seconds, scratch
from tests.integration.commands import wait_for
from tests.integration.copies import await_alike
from tests.integration.observations import SUM, all_well, answers, bricks, fill, replaced, spread_over
from tests.integration.pool import Pool, unstarted

NODES: Final = 64
LATER: Final = 4
"""The number of nodes that join later."""
FILES: Final = 200
PATIENCE: Final = 3600


def report(say: Callable[[str], None]) -> None:
    """Raises LabError."""
    nodes = tuple(range(1, NODES + 1))
    with scratch() as folder, unstarted(folder, environment=AS_SHIPPED) as made:
        made.start()
        _prefer_control_plane(made)
        for node in nodes:  # before any sidecar runs, because each announcement would wake it
            made.announce(node)
        for node in nodes:
            made.power_on(node)
            wait_for("its glusterd answers", lambda node=node: answers(made, node), PATIENCE)  # type: ignore[misc]

        def measured(what: str, begin: Callable[[], object], done: Callable[[], bool]) -> None:
            began, spent = time.monotonic(), _processor_seconds(made)
            begin()
            wait_for(what, done, PATIENCE)
            all_well(made)
            # The counter of a restarted sidecar starts at 0 again.
            pairs = zip(spent, _processor_seconds(made), strict=True)
            cpu = sum(now - before if now >= before else now for before, now in pairs)
            say(f"{what}: {time.monotonic() - began:.0f} s, {cpu:.0f} s on the processor by all sidecars")

        first = nodes[:-LATER]
        measured(
            f"a volume of {len(first)} nodes", lambda: made.want(*first), lambda: made.is_settled(*first)
        )
        fill(made, FILES)
        written = made.shell(1, SUM)
        measured(f"growth to {NODES}", lambda: made.want(*nodes), lambda: spread_over(made, NODES))
        lost, path = nodes[len(nodes) // 2], bricks(made)[nodes[len(nodes) // 2]][0]
        measured(
            "a lost disk is replaced", lambda: replaced(made, lost), lambda: bricks(made)[lost][0] != path
        )
        await_alike(made)
        assert made.shell(1, SUM) == written
        say(f"{FILES} files are as they were written, and all copies are alike")


def _prefer_control_plane(made: Pool) -> None:
    """Raises the control plane's CPU priority, because a real one has its own machines."""
    for process in made.processes.values():
        with suppress(FileNotFoundError):  # a kernel without autogroup
            Path(f"/proc/{process.pid}/autogroup").write_text("-15")


def _processor_seconds(made: Pool) -> list[float]:
    return [processor_seconds(made, node) for node in range(1, NODES + 1)]
