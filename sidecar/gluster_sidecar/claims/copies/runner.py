"""Runs the copies for snapshots, clones and restores in the background, and retries them."""

from __future__ import annotations

import logging
import sqlite3
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import closing, contextmanager, suppress
from dataclasses import replace
from datetime import datetime
from typing import Final

from gluster_sidecar.claims.store import records
from gluster_sidecar.claims.store.bricks import Bricks
from gluster_sidecar.claims.store.catalog import Store
from gluster_sidecar.claims.store.meter import Meter
from gluster_sidecar.claims.store.progress import Progress
from gluster_sidecar.claims.store.records import Damaged, Record
from gluster_sidecar.contract.amounts import size
from gluster_sidecar.contract.claims import DATA, State
from gluster_sidecar.errors import SidecarError

from . import drafts, sharing
from .engine.former import Snapshot
from .engine.instant import PointInTimeCopy, SourceChangedError
from .engine.tree_copy import TreeCopy

log = logging.getLogger(__name__)

AT_ONCE: Final = 4
FIRST_PAUSE: Final = 1.0
LAST_PAUSE: Final = 60.0
REST: Final = 10
"""After a hold in vain, the writers get this many times as long."""
STILL_PASSES: Final = 5
QUEUED: Final = "the copy is queued, or is listing the files"
FAILED: Final = "cannot be copied yet"

Promise = Callable[[Record, Record], object]
"""Writes a record in place of the second one, or raises Refusal if the room for that cannot be promised."""


class Cancelled(Exception):
    """The copy is not wanted any more, or this controller no longer leads."""


class Throttle:
    """One rate for all copies. Thread-safe."""

    def __init__(self, bytes_a_second: float) -> None:
        self._rate, self._free_at, self._lock = bytes_a_second, 0.0, threading.Lock()

    def take(self, amount: int) -> None:
        with self._lock:
            start = max(self._free_at, time.monotonic())
            self._free_at = start + amount / self._rate
        time.sleep(max(0.0, start - time.monotonic()))


class Job:
    """Fills a draft, and takes `data` out of it when that is complete and synced. So it is never partial."""

    def __init__(self, record: Record, copies: Copies, promise: Promise, *, is_still: bool) -> None:
        self.ended, self.cancelled = threading.Event(), threading.Event()
        self.trouble = ""
        """Why the last attempt has failed, until the next begins."""
        self.former = ""
        """The snapshot to which the running attempt links. It is not removed meanwhile."""
        self._record, self._copies, self._promise, self._is_still = record, copies, promise, is_still
        self._folder, self._origin = copies.store.folder(record.id), copies.store.folder(record.origin)
        self._progress, self._began = Progress(record.copied), time.monotonic()
        self._progress_due = self._held = 0.0

    def progress(self) -> str:
        """It changes each minute, so a backup can tell a slow copy from a dead controller."""
        minutes = (time.monotonic() - self._began) // 60
        return (
            self.trouble
            or f"{self._progress if self._progress.has_begun else QUEUED}; started {minutes:.0f} min ago"
        )

    def run(self) -> None:
        pause = FIRST_PAUSE
        try:
            while not self._attempt():
                log.warning("copy %s: %s", self._record.id, self.trouble)
                self.cancelled.wait(max(pause, REST * min(self._held, self._record.parameters.hold_seconds)))
                pause = min(2 * pause, LAST_PAUSE)
        except Cancelled:
            why = "it is not wanted here any more" if self.cancelled.is_set() else "the lease is not held"
            log.info("copy %s is cancelled, because %s", self._record.id, why)
        finally:
            self.ended.set()

    def _attempt(self) -> bool:
        """Returns whether the copy is complete."""
        self.trouble, self._held, self._progress_due = "", 0.0, 0.0
        try:
            with self._copies.turns:
                self._unpaced(0)
                drafts.reuse(self._copies.store, self._record)
                with (
                    drafts.locked(self._folder, lambda: self._unpaced(0)) as draft,
                    closing(
                        TreeCopy(
                            self._origin / DATA,
                            draft / DATA,
                            draft,
                            is_still=self._is_still,
                            former=self._take_former(),
                        )
                    ) as copier,
                ):
                    self._complete(copier, self._copy(copier))
        except (OSError, sqlite3.Error, SidecarError) as error:
            self.trouble = f"{self._record.source} {FAILED}: {error}"
        self.former = ""
        return not self.trouble

    def _take_former(self) -> Snapshot | None:
        store = self._copies.store
        for identity, _ in self._record.shares:
            with suppress(Damaged), store.locked(identity) as found:
                if found and found.state is State.READY:
                    self.former = identity
                    return Snapshot(store.folder(identity) / DATA, found.generation, self._is_on_one_set)
        return None

    def _is_on_one_set(self) -> bool:
        sets = Bricks(self._folder).sets()
        return len(sets) == 1 and sets == Bricks(self._copies.store.folder(self.former)).sets()

    def _copy(self, copier: TreeCopy) -> datetime:
        copier.after_step = lambda: self._note_progress(copier)
        if self._is_still:
            if not any(copier.make_pass(self._paced) for _ in range(STILL_PASSES)):
                raise SourceChangedError("its files keep changing, or are listed but not found")
            return self._copies.clock()
        hold, clock = self._record.parameters.hold_seconds, self._copies.clock
        meter, leads = Meter(self._origin), self._copies.leads
        instant = PointInTimeCopy(copier, meter, hold, clock, self._paced, self._unpaced, leads)
        try:
            return instant.copy()
        except SourceChangedError:
            copier.checkpoint()
            raise
        finally:
            self._held = instant.held

    def _note_progress(self, copier: TreeCopy) -> None:
        """Also raises the promise of a snapshot that shares files. Takes a fiftieth of the time."""
        if (now := time.monotonic()) >= self._progress_due:
            self._progress.note((used := copier.manifest.usage()) - copier.backlog.bytes(), now)
            stored = used - sum(copier.manifest.savings().values())
            if self._record.shares and stored > self._copies.store.promised(self._record):
                with self._locked() as record:
                    self._promise(grown := sharing.grown(record, stored), record)
                self._record = grown
            self._progress_due = now + 50 * (time.monotonic() - now)

    @contextmanager
    def _locked(self) -> Iterator[Record]:
        with self._copies.store.locked(self._record.id) as record:
            self._unpaced(0)
            if record is None or record.state is not State.CREATING or (self._folder / DATA).exists():
                raise Cancelled
            yield record

    def _complete(self, copier: TreeCopy, instant: datetime) -> None:
        copier.finish(self._unpaced)
        used, store = copier.manifest.usage(), self._copies.store
        savings = copier.manifest.savings()
        with self._locked() as record:
            done = sharing.completed(replace(record, created=instant), used, savings, store.all())
            if record.shares:  # its promise was only a guess
                self._promise(done, record)
            else:
                store.write(done)
            Meter(self._folder).set(limit=record.size, base=used)
            copier.target.rename(self._folder / DATA)
            records.sync(self._folder)
        log.info("copy %s has %s; writers were held for %.1f s", record.id, size(used), self._held)

    def _unpaced(self, amount: int) -> None:
        if not self._copies.leads() or self.cancelled.is_set():
            raise Cancelled

    def _paced(self, amount: int) -> None:
        self._unpaced(amount)
        if amount:
            self._copies.throttle.take(amount)
            self._unpaced(0)


class Copies:
    """Thread-safe. `rate` is in bytes a second. `leads` may wait for its answer, which pauses the copies."""

    def __init__(
        self, store: Store, rate: float, clock: Callable[[], datetime], leads: Callable[[], bool]
    ) -> None:
        self.store, self.clock, self.leads = store, clock, leads
        self.throttle, self.turns = Throttle(rate), threading.Semaphore(AT_ONCE)
        self._jobs: dict[str, Job] = {}

    def start(self, record: Record, promise: Promise, *, is_still: bool) -> Job:
        """Returns the record's running job, or a new one. The caller has locked the record."""
        if (job := self.running(record.id)) is None:
            job = self._jobs[record.id] = Job(record, self, promise, is_still=is_still)
            threading.Thread(target=self._run, args=(record.id, job), name=record.id, daemon=True).start()
        return job

    def running(self, identity: str) -> Job | None:
        return self._jobs.get(identity)

    def links_to(self, identity: str) -> bool:
        """The caller has locked that record."""
        return any(job.former == identity for job in self._jobs.copy().values())

    def cancel_all(self) -> None:
        for job in self._jobs.copy().values():
            job.cancelled.set()

    def _run(self, identity: str, job: Job) -> None:
        try:
            job.run()
        finally:
            del self._jobs[identity]
