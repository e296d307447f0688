"""The leader's tasks for what teams ask of their own snapshots: schedules, and the versions of a file."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import dataclass
from datetime import datetime, timedelta
from typing import Final

from gluster_sidecar.claims.provisioner import Provisioner

from .cluster import Cluster
from .schedules.room import Headroom
from .schedules.scheduler import Observation, Scheduler
from .version_lookup import VersionLookup

HEADROOM_SECONDS: Final = 5.0
STALE: Final = timedelta(seconds=15)
"""Nothing gives way on an older measurement."""


@dataclass(slots=True)
class SelfService:
    """Each method has a thread, so that schedules report their failures also while the volume hangs."""

    cluster: Cluster
    provisioner: Provisioner
    scheduler: Scheduler
    lookup: VersionLookup
    used: Callable[[], Mapping[str, int]]
    _measured: tuple[datetime, Headroom] | None = None

    def measure(self) -> None:
        self._measured = self.provisioner.clock(), Headroom.measure(self.provisioner, self.used())

    def follow_schedules(self) -> None:
        volumes, claims, needed = (
            self.cluster.volumes(),
            self.cluster.wishes(),
            self.cluster.needed_snapshots(),
        )
        if volumes is None or claims is None or needed is None:
            return
        now, records = (
            self.provisioner.clock(),
            {record.id: record for record in self.provisioner.store.all()},
        )
        at, headroom = self._measured or (now, None)
        self.scheduler.round(Observation(claims, volumes, needed, records, headroom, now, now - at >= STALE))

    def answer_questions(self) -> None:
        """A cluster without the CRDs has no snapshots, and that is an answer too."""
        asking = {volume: claim for volume, claim in (self.cluster.wishes() or {}).items() if claim.questions}
        if asking and (
            (contents := self.cluster.snapshots()) is not None or not self.cluster.has_snapshots_api()
        ):
            self.lookup.round(asking, contents or {})
