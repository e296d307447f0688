"""Takes the snapshots that are due, and deletes those that have expired or must give way."""

from __future__ import annotations

import logging
from collections import defaultdict
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, field
from datetime import datetime, timedelta
from typing import Final

from gluster_sidecar.claims.copies.runner import AT_ONCE
from gluster_sidecar.claims.store.records import Record
from gluster_sidecar.contract import RESTORING_ANNOTATION, SNAPSHOTS_ANNOTATION
from gluster_sidecar.contract.metrics import Samples
from gluster_sidecar.contract.refusal import Refusal, invalid
from gluster_sidecar.contract.snapshot_schedule import SnapshotSchedule
from gluster_sidecar.csi.controller.wishes import Wishes
from gluster_sidecar.errors import ApiError, Conflict

from .giving_way import next_to_go
from .room import PAUSE, Headroom
from .snapshots import ScheduledSnapshots, Snapshot, name_for
from .troubles import Reason, Troubles

log = logging.getLogger(__name__)

ROUND_SECONDS: Final = 2.0
MOST_RUNNING: Final = AT_ONCE - 1
"""So a user's own snapshot or clone does not queue behind the schedules."""
MOST_WRITES: Final = 10
"""Deletions and annotations in a round."""
PATIENCE: Final = timedelta(minutes=5)
"""How long a snapshot may keep failing, and how long a slow one holds up others."""
OVERDUE: Final = timedelta(hours=1)
REST: Final = timedelta(seconds=20)
"""Until the watch shows a change, and the disks show the room that it frees."""
NO_API: Final = (
    "no snapshot is taken, because VolumeSnapshots cannot be listed: the cluster needs Kubernetes' snapshot"
    " controller and its CRDs"
)
NO_ROOM: Final = (
    f"no snapshot is taken while that would leave less than {PAUSE:.0%} of the storage free: ask its operator"
    " for more disk space"
)
MARKED: Final = f"no snapshot is taken or expires while the PVC has the annotation {RESTORING_ANNOTATION}"


@dataclass(frozen=True, slots=True)
class Observation:
    claims: Mapping[str, Wishes]
    """The bound PVCs, by volume handle."""
    volumes: Collection[str]
    """The handles of all PersistentVolumes."""
    needed: Collection[str]
    """The titles of the snapshots that a PVC shows, or is being filled from."""
    records: Mapping[str, Record]
    headroom: Headroom | None
    """The last that was measured."""
    now: datetime
    is_stale: bool = False
    """Whether that is too old to delete anything for it."""


@dataclass(frozen=True, slots=True)
class _Series:
    """A PVC whose schedule is in force, with its snapshots."""

    claim: Wishes
    volume: str
    schedule: SnapshotSchedule
    ready: Sequence[Snapshot]
    """The oldest first."""
    is_busy: bool
    """Whether one is in the making."""


@dataclass(slots=True)
class Scheduler:
    """One thread calls `round`. It raises ApiError."""

    snapshots: ScheduledSnapshots
    troubles: Troubles
    trash_time: timedelta
    leads: Callable[[], bool]
    samples: Samples = field(default_factory=dict)
    _since: dict[tuple[str, str], datetime] = field(default_factory=dict)
    """When each condition began that still holds."""
    _holding: set[tuple[str, str]] = field(default_factory=set)
    _resting: dict[str, datetime] = field(default_factory=dict)
    """Until when the snapshot with that title is left alone."""
    _asked: list[Snapshot] = field(default_factory=list)
    """Those that the watch may not show yet."""
    _gives_way_at: datetime | None = None
    _writes: int = 0

    def round(self, seen: Observation) -> None:
        self._holding, self._writes = set(), 0
        self._resting = {title: end for title, end in self._resting.items() if end > seen.now}
        schedules = dict(self._schedules(seen))
        if (known := self.snapshots.known()) is not None:
            self._act(seen, schedules, self._with_asked(known, seen.now))
        elif seen.now - self._began("no API", "", seen.now) >= PATIENCE:
            for volume in schedules:
                self.troubles.add(seen.claims[volume], Reason.FAILED, NO_API)
        self._since = {key: self._since[key] for key in self._holding}

    def _began(self, condition: str, subject: str, now: datetime) -> datetime:
        """Notes that a condition holds in this round, and returns since when it has in all."""
        self._holding.add((condition, subject))
        return self._since.setdefault((condition, subject), now)

    def _schedules(self, seen: Observation) -> Iterator[tuple[str, SnapshotSchedule]]:
        """Yields those that are valid and on, and renews the metrics."""
        wanted = list[Wishes]()
        for volume, claim in seen.claims.items():
            try:
                schedule = _schedule_of(claim, volume, seen.records.get(volume))
            except Refusal as refusal:
                self.troubles.add(claim, Reason.INVALID, f"{refusal}; no snapshot is taken or deleted")
                wanted.append(claim)
                continue
            self.troubles.end(claim, Reason.INVALID)
            if schedule.keep and not claim.is_deleted:
                wanted.append(claim)
                yield volume, schedule
        self.troubles.forget_others({claim.uid for claim in wanted})
        failing = "gluster_claim_schedule_failing"
        self.samples = {
            ("gluster_claims_scheduled",): len(wanted),
            **{(failing, claim.namespace, claim.name): int(self.troubles.has(claim)) for claim in wanted},
        }

    def _with_asked(self, known: list[Snapshot], now: datetime) -> list[Snapshot]:
        listed = {snapshot.title for snapshot in known}
        self._asked = [one for one in self._asked if one.title not in listed and now - one.taken < REST]
        return sorted([*known, *self._asked], key=lambda snapshot: snapshot.taken)

    def _act(
        self, seen: Observation, schedules: Mapping[str, SnapshotSchedule], known: list[Snapshot]
    ) -> None:
        groups = defaultdict[tuple[str, str], list[Snapshot]](list)
        for snapshot in known:
            groups[snapshot.namespace, snapshot.volume].append(snapshot)
            if not snapshot.deleted:
                self._tend(seen, snapshot)
        running = list[_Series]()
        for volume, schedule in schedules.items():
            own = groups[(claim := seen.claims[volume]).namespace, volume]
            # One from a clock that was ahead would stop the schedule, and displace all others.
            ready = [
                one for one in own if one.is_ready and not one.deleted and one.taken < seen.now + OVERDUE
            ]
            series = _Series(claim, volume, schedule, ready, not all(snapshot.is_ready for snapshot in own))
            if claim.is_marked:
                self.troubles.add(claim, Reason.PAUSED, MARKED)
                continue
            running.append(series)
            kept = schedule.kept(snapshot.taken for snapshot in ready)
            for snapshot in (snapshot for snapshot in ready if snapshot.taken not in kept):
                self._delete(seen, snapshot, "it has expired")
        self._give_way(seen, running, known)
        busy = sum(not snapshot.is_ready and seen.now - snapshot.taken < PATIENCE for snapshot in known)
        due = [(time, series) for series in running if (time := self._due_since(seen, series))]
        for _, series in sorted(due, key=lambda pair: pair[0]):
            if busy < MOST_RUNNING:
                busy += self._take(seen, series)

    def _tend(self, seen: Observation, snapshot: Snapshot) -> None:
        """Ends a snapshot that keeps failing, and one whose volume has been gone for the time of the trash.
        Kubernetes keeps a PVC from being deleted while it has an unfinished one."""
        claim = _claim_of(seen, snapshot)
        if not snapshot.is_ready:
            if claim is None or claim.is_deleted:
                self._delete(seen, snapshot, "its PVC is deleted")
            elif snapshot.failure and seen.now - self._began("fails", snapshot.title, seen.now) >= PATIENCE:
                why = f"snapshot {snapshot.name} has failed, and is tried again within an hour"
                if self._delete(seen, snapshot, "it has failed"):
                    self._resting[snapshot.title] = seen.now + OVERDUE
                    self.troubles.add(claim, Reason.FAILED, f"{why}: {snapshot.failure}")
        elif (is_gone := snapshot.volume not in seen.volumes) != bool(snapshot.expires):
            if self._may_write(seen, snapshot):
                with _unless_refused(snapshot):
                    self.snapshots.set_expiry(snapshot, seen.now + self.trash_time if is_gone else None)
        elif snapshot.expires and seen.now >= snapshot.expires:
            self._delete(seen, snapshot, "its PVC's time in the trash is over")

    def _due_since(self, seen: Observation, series: _Series) -> datetime | None:
        """Returns None unless a snapshot is due and can be taken. Says why one is late."""
        claim, watched = series.claim, self._began("is scheduled", series.claim.uid, seen.now)
        due = series.schedule.due_after(series.ready[-1].taken) if series.ready else watched
        if seen.now < due:
            self.troubles.end(claim, *Reason)
            return None
        room = None if series.is_busy else seen.headroom
        if room and room.free_share(series.volume, after_full_copy=not series.ready) < PAUSE:
            self.troubles.add(claim, Reason.PAUSED, NO_ROOM)
            return None
        self.troubles.end(claim, Reason.PAUSED)
        if seen.now >= max(due + OVERDUE, watched + PATIENCE):
            late = f"the snapshot that was due at {due:%Y-%m-%d %H:%M} UTC is not ready"
            self.troubles.add(claim, Reason.OVERDUE, f"{late}: see `kubectl describe volumesnapshots`")
        is_unmeasured = seen.headroom is None and seen.now < watched + PATIENCE
        return None if series.is_busy or is_unmeasured else due

    def _take(self, seen: Observation, series: _Series) -> bool:
        claim = series.claim
        title = f"{claim.namespace}/{name_for(claim.name, series.volume, seen.now)}"
        if title in self._resting or not self.leads():
            return False
        try:
            self._asked.append(self.snapshots.create(claim, series.volume, seen.now))
        except ApiError as error:
            if not error.status:
                raise
            self._resting[title] = seen.now + PATIENCE
            if not isinstance(error, Conflict):  # then the former leader has asked for it
                self.troubles.add(claim, Reason.FAILED, f"no snapshot can be created: {error}")
        return True

    def _give_way(self, seen: Observation, running: Sequence[_Series], known: Sequence[Snapshot]) -> None:
        """Deletes a few of the oldest, and then waits to see what that frees."""
        headroom = seen.headroom
        is_freeing = any(one.deleted and seen.now - one.deleted < PATIENCE for one in known)
        must_wait = is_freeing or seen.is_stale or seen.now < (self._gives_way_at or seen.now)
        if not headroom or headroom.is_freeing or must_wait:
            return
        ready = {series.volume: series.ready for series in running}
        for snapshot in next_to_go(ready, seen.needed, seen.records.values(), headroom):
            if self._delete(seen, snapshot, why := "the storage is nearly full"):
                self._gives_way_at, claim = seen.now + REST, seen.claims[snapshot.volume]
                self.troubles.announce(
                    claim, Reason.REMOVED, f"snapshot {snapshot.name} is deleted early: {why}"
                )

    def _delete(self, seen: Observation, snapshot: Snapshot, why: str) -> bool:
        if snapshot.title not in seen.needed and self._may_write(seen, snapshot):
            with _unless_refused(snapshot):
                self.snapshots.delete(snapshot)
                log.info("snapshot %s is deleted, because %s", snapshot.title, why)
                return True
        return False

    def _may_write(self, seen: Observation, snapshot: Snapshot) -> bool:
        """A write that is refused is not repeated at once, so it holds up no others."""
        if self._writes >= MOST_WRITES or snapshot.title in self._resting or not snapshot.version:
            return False
        self._writes, self._resting[snapshot.title] = self._writes + 1, seen.now + REST
        return self.leads()


def _schedule_of(claim: Wishes, volume: str, record: Record | None) -> SnapshotSchedule:
    """Raises Refusal."""
    has_own_files = "/" not in volume and not (record and record.is_view)
    inherited = record.parameters.snapshots if record and has_own_files else ""
    schedule = SnapshotSchedule.parse(SNAPSHOTS_ANNOTATION, claim.schedule or inherited)
    if schedule.keep and not has_own_files:
        raise invalid(
            f"{SNAPSHOTS_ANNOTATION} does not apply to a PVC that is static, or shows a snapshot or another"
            " PVC's files: remove it"
        )
    return schedule


def _claim_of(seen: Observation, snapshot: Snapshot) -> Wishes | None:
    claim = seen.claims.get(snapshot.volume)
    return claim if claim and claim.namespace == snapshot.namespace else None


@contextmanager
def _unless_refused(snapshot: Snapshot) -> Iterator[None]:
    try:
        yield
    except ApiError as error:
        if not error.status:
            raise
        log.warning("snapshot %s is left as it is: %s", snapshot.title, error)
