"""What the controller does in the background while it holds the Lease."""

from __future__ import annotations

import logging
import threading
import time
from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass, replace
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any, Final

from gluster_sidecar.claims import housekeeping, lending, set_aside_watcher
from gluster_sidecar.claims.copies.runner import Copies
from gluster_sidecar.claims.empty_claims import EmptyClaims
from gluster_sidecar.claims.provisioner import Provisioner
from gluster_sidecar.claims.removal import Removals
from gluster_sidecar.claims.space import promises, releases
from gluster_sidecar.claims.store.bricks import Bricks
from gluster_sidecar.claims.store.catalog import Store
from gluster_sidecar.claims.store.records import Damaged, Record
from gluster_sidecar.claims.usage import auditor, recount
from gluster_sidecar.common.formats.traffic import INTERVAL_SECONDS
from gluster_sidecar.common.kube.client import Api
from gluster_sidecar.common.kube.election import Lease
from gluster_sidecar.common.kube.event_recorder import USERS_SECONDS, Event, EventRecorder
from gluster_sidecar.common.system.threads import keep_on
from gluster_sidecar.contract import CLAIMS_NAME, CONTROLLER
from gluster_sidecar.contract.claims import VIEW_PREFIX, Report, State
from gluster_sidecar.errors import SidecarError

from . import report, self_service, usage_notes, version_lookup
from .claim_notes import ClaimNotes
from .cluster import Cluster
from .deferred import DeferredDeletions
from .detacher import Detacher
from .evictions import Evictions
from .home_requests import HomeRequests
from .leadership import CALL_SECONDS, Leadership
from .publisher import Publisher
from .schedules import scheduler
from .schedules.snapshots import ScheduledSnapshots
from .schedules.troubles import Troubles
from .service import refusing
from .traffic import Collector
from .trash_calls import TrashCalls

log = logging.getLogger(__name__)

FULL: Final = "PVC {} is full, so writes fail with `Disk quota exceeded`: delete files, or enlarge the PVC"


@dataclass(frozen=True, slots=True)
class Options:
    storage_class: str
    trash_days: int
    overcommit_percent: int
    copy_rate: int
    """MB a second."""
    evict: bool


def _now() -> datetime:
    return datetime.now(UTC)  # noqa: TID251


class Leader:
    def __init__(self, api: Api, namespace: str, pod: str, root: Path, options: Options) -> None:
        self._options, self._namespace = options, namespace
        self._had_snapshots_api: bool | None = None
        self.leadership = Leadership(Lease(api, namespace, pod, CONTROLLER))
        self._offered_term: object = None
        store = Store(root)
        copies = Copies(store, options.copy_rate * 1e6, _now, self.leadership.await_ready)
        self.provisioner = Provisioner(store, copies, options.overcommit_percent, _now)
        self._notes = ClaimNotes(store)
        self._recount = recount.Recount(store)
        self._removals = Removals(store)
        self._set_aside = set_aside_watcher.SetAsideWatcher(store)
        self._cluster = Cluster(api, namespace)
        self.is_ephemeral, self.is_wanted = self._cluster.is_ephemeral, self._cluster.is_wanted
        self.refusals: dict[str, str] = {}
        self._down_sets = frozenset[int]()
        self._empty_claims = EmptyClaims(self.provisioner)
        self._space = promises.Space(self.provisioner, self._recount, self._announce)
        self._releases = releases.Releases(self.provisioner, self._recount, self._announce)
        self._home_requests = HomeRequests(api, namespace)
        self._outbox = EventRecorder(api, pod, USERS_SECONDS)
        self._full = set[str]()
        self._evictions = Evictions(api, self._outbox)
        self._detacher = Detacher(api, namespace, self._warn_claim)
        self._deferred = DeferredDeletions(api, namespace)
        self.traffic = Collector(api, namespace, self._cluster.volumes, _now)
        self._device: int | None = None
        self._publisher = Publisher(api, namespace)
        self._usage_notes = usage_notes.UsageNotes(api, namespace)
        self.scheduler = scheduler.Scheduler(
            ScheduledSnapshots(api, namespace),
            Troubles(self._outbox.put),
            timedelta(days=options.trash_days),
            lambda: self.leadership.is_ready(),
        )
        lookup = version_lookup.VersionLookup(api, namespace, pod, store, options.storage_class, _now)
        self._teams = self_service.SelfService(
            self._cluster, self.provisioner, self.scheduler, lookup, lambda: self._recount.used.copy()
        )
        self.report: Report | None = None
        """The latest, with all entries."""

    def may_answer(self) -> bool:
        return self.leadership.await_ready(CALL_SECONDS)

    def run(self, stop: threading.Event) -> None:
        """Contends for the lease until `stop`. Each task has a thread, because any of them may hang."""
        self._outbox.start()
        self._every(stop, "records", 0.5, self._load, always=True)
        self._every(stop, "set aside", set_aside_watcher.ROUND_SECONDS, self._set_aside.round)
        self._every(stop, "usage", recount.ROUND_SECONDS, self._recount.read)
        self._every(stop, "audits", auditor.WATCH_SECONDS, lambda: self._recount.auditor.watch())
        self._every(stop, "counts", 0.2, self._count)
        self._every(stop, "small counts", 0.2, lambda: self._count(only_small=True))
        self._every(stop, "trash", 2.0, self._start_removals)
        self._every(stop, "empty claims", 2.0, self._remove_empty)
        self._every(stop, "unwanted claims", 2.0, self._abandon_unwanted)
        self._every(stop, "outage", auditor.WATCH_SECONDS, self._note_outage)
        self._every(stop, "removals", 0.2, self._removals.round)
        self._every(stop, "scratch", 2.0, lambda: housekeeping.remove_scratch(self.provisioner))
        self._every(stop, "space", promises.ROUND_SECONDS, lambda: self._space.round(self._releases.backed))
        self._every(stop, "homes", releases.ROUND_SECONDS, self._release_homes)
        self._every(stop, "snapshot API", 5.0, lambda: self._restart_for_snapshots(stop), always=True)
        self._every(stop, "guard", 0.5, self._guard, always=True)
        self._every(stop, "deleted objects", 2.0, self._release_deleted, always=True)
        self._every(stop, "attachments", 2.0, self._detach, always=True)
        self._every(stop, "traffic", INTERVAL_SECONDS, self._collect_traffic, always=True)
        self._every(stop, "deferred deletions", 10.0, self._replay_deletions)
        self._every(stop, "shared claims", 2.0, self._settle_loans)
        self._every(stop, "withdrawals", 0.5, self._cluster.note_withdrawals)
        self._every(stop, "mount", 1.0, lambda: self._restart_on_new_mount(stop))
        self._every(stop, "marks", 1.0, lambda: self._notes.note_marks(self._cluster, self.leadership.term))
        self._every(stop, "metadata", 1.0, lambda: self._notes.note_metadata(self._cluster))
        self._every(stop, "multi-attach", 5.0, self._allow_several_nodes)
        self._every(stop, "report", 2.0, self._publish)
        self._every(stop, "usage notes", usage_notes.ROUND_SECONDS, self._note_usage)
        self._every(stop, "snapshot class", 5.0, self._offer_snapshots)
        self._every(stop, "headroom", self_service.HEADROOM_SECONDS, self._teams.measure)
        self._every(stop, "schedules", scheduler.ROUND_SECONDS, self._teams.follow_schedules)
        self._every(stop, "versions", version_lookup.ROUND_SECONDS, self._teams.answer_questions)
        if self._options.evict:
            self._every(stop, "evictions", 3.0, self._evict)
        self.leadership.run(stop)

    def _every(
        self, stop: threading.Event, name: str, seconds: float, task: Callable[[], None], always: bool = False
    ) -> None:
        def run(stop: threading.Event) -> None:
            while not stop.wait(0.2):
                if always or self.leadership.is_ready():
                    try:
                        task()
                    except (OSError, SidecarError) as error:
                        log.warning("%s: %s", name, error)
                        stop.wait(3)
                    stop.wait(max(0.0, seconds - 0.2))

        keep_on(name, run, stop)

    def _load(self) -> None:
        if not self.leadership.is_ready():  # calls do not get through, so their absence says nothing
            self.provisioner.asked.update(dict.fromkeys(self.provisioner.asked.copy(), time.monotonic()))
        self.leadership.load(self._begin_term, self.provisioner.store.load)

    def _begin_term(self) -> None:
        self.provisioner.copies.cancel_all()
        self.provisioner.store.begin_term()

    def _release_homes(self) -> None:
        if (leaving := self._home_requests.leaving()) is not None:
            request, store = self._releases.round(leaving), self.provisioner.store
            used = sum(used for identity, used in self._recount.used.copy().items() if store.home(identity))
            if self.leadership.is_ready():
                self._home_requests.publish(request, used)

    def _count(self, *, only_small: bool = False) -> None:
        while self.leadership.is_ready() and self._recount.auditor.count(only_small=only_small):
            pass

    def _start_removals(self) -> None:
        housekeeping.start_removals(self.provisioner, self._options.trash_days, self._removals.start)

    def _remove_empty(self) -> None:
        if (volumes := self._cluster.volumes()) is not None:
            self._empty_claims.round({*volumes, *(user.owner for user in volumes.values())})

    def _abandon_unwanted(self) -> None:
        """Stops the copy for a PVC that was deleted while it was pending, and forgets its refusal."""
        if (pending := self._cluster.pending()) is None:
            return
        for name in self.refusals.copy().keys() - pending:
            self.refusals.pop(name, None)
        for record in self.provisioner.store.all():
            is_new = record.state is State.CREATING and record.title and not record.is_snapshot
            is_asked = is_new and not record.name.startswith(VIEW_PREFIX)  # `claims restore` makes those
            is_missing = is_asked and record.name not in pending
            if is_missing and not self.is_wanted(record.title, record.name) and self.leadership.is_ready():
                self.provisioner.abandon(record.name)

    def _note_outage(self) -> None:
        self._down_sets = Bricks((store := self.provisioner.store).root).down_sets()
        if store.lacks_records and not self._down_sets:
            store.load()

    def _sources(self) -> report.Sources:
        return report.Sources(
            self.provisioner,
            self._recount.used.copy(),
            self._options.trash_days,
            self._cluster.volumes(),
            self._cluster.snapshots(),
            self._removals.progress(),
            self._publisher.last_entries() if self.provisioner.store.lacks_records else (),
        )

    def _note_usage(self) -> None:
        if self.report:
            self._usage_notes.round(self.report, self._cluster.claims_by_handle())

    def _allow_several_nodes(self) -> None:
        records = self.provisioner.store.all()
        self._cluster.allow_several_nodes({record.id for record in records if record.parameters.multi_attach})

    def _offer_snapshots(self) -> None:
        if self._offered_term != self.leadership.term and self._cluster.snapshots() is not None:
            self._cluster.offer_snapshots(self._options.storage_class)
            self._offered_term = self.leadership.term

    def _restart_for_snapshots(self, stop: threading.Event) -> None:
        """Kubernetes' provisioner looks for the CRDs only at its start, and ends when this process does.
        Until then it would leave its finalizers on snapshots."""
        if self._had_snapshots_api is None:
            self._had_snapshots_api = self._cluster.has_snapshots_api()
        elif not self._had_snapshots_api and self._cluster.snapshots() is not None:
            log.info("restarting, because the cluster has got the CRDs of snapshots")
            stop.set()

    def _restart_on_new_mount(self, stop: threading.Event) -> None:
        """A recovery ends all mounts, and changes the records and the usage meanwhile."""
        before, self._device = self._device, self.provisioner.store.root.stat().st_dev
        if before not in (None, self._device):
            log.info("restarting, because the volume was mounted again")
            stop.set()

    def _release_deleted(self) -> None:
        if self.leadership.holds_lease():
            self._deferred.release(self._cluster.deleted())

    def _replay_deletions(self) -> None:
        def delete(identity: str) -> None:
            with suppress(Damaged):  # the report lists it
                self.provisioner.delete(identity, is_snapshot=identity.startswith("snapshot-"))

        if (volumes := self._cluster.volumes()) is not None:
            self._deferred.replay({*volumes, *(self._cluster.snapshots() or ())}, delete)

    def _settle_loans(self) -> None:
        if (volumes := self._cluster.volumes()) is not None:
            lending.settle(self.provisioner, volumes, {user.owner for user in volumes.values()})

    def _announce(self, record: Record, reason: str, message: str) -> None:
        log.warning("%s", message)
        self._warn_claim(record.title if record.state is State.READY else "", reason, message)

    def _warn_claim(self, title: str, reason: str, message: str) -> None:
        """Without such a claim, the Event is on the report."""
        about = ("ConfigMap", self._namespace, CLAIMS_NAME, "")
        if claim := self._cluster.claim_metadata(title):
            about = ("PersistentVolumeClaim", claim["namespace"], claim["name"], claim["uid"])
        self._outbox.put(Event(*about, reason, message, warning=True))

    def _detach(self) -> None:
        if self.leadership.holds_lease():
            self._detacher.round()

    def _collect_traffic(self) -> None:
        """Needs no volume, so that it also shows who overloads that."""
        if self.leadership.holds_lease():
            self.traffic.round()
        else:
            self.traffic.forget()

    def _evict(self) -> None:
        if (volumes := self._cluster.volumes()) is not None:
            self._evictions.round({one.title for one in volumes.values()})

    def _guard(self) -> None:
        """Needs no volume, so that a destroy is refused also while that hangs."""
        if self.leadership.holds_lease() and (volumes := self._cluster.volumes()) is not None:
            self._publisher.guard(report.in_use(volumes, self._cluster.snapshots()))

    def _publish(self) -> None:
        self.report = replace(
            report.report(self._sources()),
            multi_attached=self._detacher.multi_attached,
            fenced=self._detacher.fenced,
            marks=self._cluster.marks(),
            refusals=self.refusals.copy(),
            down_sets=self._down_sets,
        )
        full = {entry.title for entry in self.report.entries if entry.is_full}
        for title in sorted(full - self._full):
            self._warn_claim(title, "StorageClaimFull", FULL.format(title))
        self._full = full
        self._publisher.report(report.shortened(self.report))

    def operator_methods(self) -> dict[str, Callable[..., Any]]:
        guarded = refusing(self.may_answer)
        calls = TrashCalls(self.provisioner, self._options.storage_class, self._sources)
        return {"restore": guarded(calls.restore), "discard": guarded(calls.discard)}
