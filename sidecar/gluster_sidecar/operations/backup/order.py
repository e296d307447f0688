"""The order of a run: no claim waits for another's snapshot, or for a larger claim."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import FIRST_COMPLETED, Future, ThreadPoolExecutor, wait
from contextlib import AbstractContextManager, ExitStack
from typing import Final

from gluster_sidecar.contract.quantity import quantity

from .cluster import LiveClaim

SNAPSHOTS_AT_ONCE: Final = 3
"""The controller makes four copies at a time, so one is left for others."""


def in_turn(
    live: Sequence[LiveClaim],
    frozen: Sequence[LiveClaim],
    snapshot_of: Callable[[LiveClaim], AbstractContextManager[str]],
) -> Iterator[tuple[LiveClaim, Future[str] | None]]:
    """Yields each claim when it can be read: a frozen one with the folder of its snapshot, or why it has
    none.

    The snapshot stays until the next claim is asked for. Snapshots that are left at an interruption are the
    caller's to delete.
    """
    waiting, wanted = (sorted(claims, key=_size) for claims in (live, frozen))
    running: dict[Future[str], tuple[LiveClaim, ExitStack]] = {}
    pool = ThreadPoolExecutor(SNAPSHOTS_AT_ONCE, "snapshot")
    try:
        while waiting or wanted or running:
            while wanted and len(running) < SNAPSHOTS_AT_ONCE:
                claim, kept = wanted.pop(0), ExitStack()
                running[pool.submit(kept.enter_context, snapshot_of(claim))] = claim, kept
            for folder in wait(running, 0 if waiting else None, FIRST_COMPLETED).done:
                claim, kept = running.pop(folder)
                with kept:
                    yield claim, folder
            if waiting:
                yield waiting.pop(0), None
    finally:
        pool.shutdown(wait=False)


def _size(claim: LiveClaim) -> float:
    return float(quantity(claim.description.size) or 0)
