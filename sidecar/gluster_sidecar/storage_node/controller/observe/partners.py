"""Asks glusterd what this node's brick lacks, while a copy of its set runs a release that does not report it.

A node is Ready once the other copies have reported on its brick (`MemberKey.BLAMES`). Sidecars of the first
release never do, so the first upgraded node would hold up the roll for ever. `heal info` reads the same marks
on the other bricks. It hangs if any brick hangs, so it runs in a worker thread.
"""

from __future__ import annotations

import logging
import math
import threading
from collections.abc import Callable
from dataclasses import dataclass
from typing import Final

from gluster_sidecar.common.gluster import xml
from gluster_sidecar.common.gluster.cli import Gluster
from gluster_sidecar.common.model import Brick, Cluster, Volume
from gluster_sidecar.common.system.clock import now
from gluster_sidecar.errors import ActionError, ObservationError

from .heal_info import summary

log = logging.getLogger(__name__)

PAUSE_SECONDS: Final = 5.0
"""The time before the first query, in which copies that do report usually have, and between queries."""


@dataclass(slots=True)
class _Wait:
    """One process of this node's brick, for as long as no copy reports on it."""

    process: str
    due: float
    """When the next query may begin; infinite while one runs."""
    entries: int | None = None


@dataclass(slots=True)
class OlderPartners:
    gluster: Gluster
    clock: Callable[[], float] = now
    _wait: _Wait | None = None

    def behind(self, cluster: Cluster, volume: Volume, brick: Brick) -> int | None:
        """Returns how many entries this node's `brick` lacks; None if unknown. Call it at each observation
        that has no report on the brick."""
        others = [other for other in volume.set_of(brick) if other.id != brick.id]
        process = cluster.own.processes.get(brick.path, "")
        if not process or not any(_may_be_older(cluster, other) for other in others):
            return None
        if self._wait is None or self._wait.process != process:
            self._wait = _Wait(process, self.clock() + PAUSE_SECONDS)
        wait = self._wait
        if self.clock() >= wait.due and wait.entries != 0:
            wait.due = math.inf
            threading.Thread(target=self._ask, args=(wait, volume, others), daemon=True).start()
        return wait.entries

    def forget(self) -> None:
        """Call this when a copy has reported on the brick, because that may be newer than any answer."""
        self._wait = None

    def _ask(self, wait: _Wait, volume: Volume, others: list[Brick]) -> None:
        try:
            counts = xml.heals(summary(self.gluster, volume.name))
            known = [count for other in others if (count := counts.get(other.id)) is not None]
            wait.entries = sum(known) if len(known) == len(others) else None
        except (ActionError, ObservationError) as error:
            log.info("cannot read this brick's pending heals yet: %s", error)
            wait.entries = None
        finally:
            wait.due = self.clock() + PAUSE_SECONDS


def _may_be_older(cluster: Cluster, brick: Brick) -> bool:
    """After a rollback, a member still has the keys of the later release. Then the templates tell."""
    member, pod, mine = cluster.holder(brick), cluster.pod(brick.node or 0), cluster.pod(cluster.me)
    if member is None or pod is None or mine is None:
        return False
    return member.earlier is None or pod.template != mine.template
