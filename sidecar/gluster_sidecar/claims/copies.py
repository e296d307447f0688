"""Runs the copies for snapshots, clones and restores in the background, and retries them."""

from __future__ import annotations

import logging
import secrets
import shutil
import threading
import time
from collections.abc import Callable
from dataclasses import replace
from datetime import datetime
from typing import Final

from gluster_sidecar.contract.amounts import count, size
from gluster_sidecar.contract.claims import DATA, State
from gluster_sidecar.errors import SidecarError

from . import records, tree
from .copier import Copier
from .instant import PointInTimeCopy, SourceChangedError
from .meter import Meter
from .records import Record
from .store import Store

log = logging.getLogger(__name__)

AT_ONCE: Final = 4
FIRST_PAUSE: Final = 1.0
LAST_PAUSE: Final = 60.0
REST: Final = 10
"""After a hold in vain, the writers get this many times as long."""
_WORK: Final = "copy-"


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
    """Fills a folder of its own, and renames it to `data` when it is complete and synced. So `data` is never
    partial, and a former leader that wakes up cannot write into it."""

    def __init__(self, record: Record, copies: Copies, *, is_still: bool) -> None:
        self.ended, self.cancelled = threading.Event(), threading.Event()
        self.trouble = ""
        """Why the last attempt has failed, until the next begins."""
        self._record, self._copies, self._is_still = record, copies, is_still
        self._folder, origin = copies.store.folder(record.id), copies.store.folder(record.origin)
        self._copier = Copier(origin / DATA, self._folder / f"{_WORK}{secrets.token_hex(4)}")
        hold = record.parameters.hold_seconds
        self._instant = PointInTimeCopy(
            self._copier, Meter(origin), hold, copies.clock, self._paced, self._unpaced
        )
        self._bytes = 0
        self._lock = threading.Lock()

    def progress(self) -> str:
        if self.trouble or (found := self._instant.latest) is None:
            return self.trouble or "the copy is queued, or is listing the files"
        files, left = (
            sum(len(one.files) for one in found.folders.values()),
            sum(1 for _ in self._copier.behind(found)),
        )
        amount = f"{size(self._bytes)} of about {size(self._record.copied)}"
        return f"copied {files - left} of {count(files, 'file', 'files')}, {amount}"

    def run(self) -> None:
        pause = FIRST_PAUSE
        try:
            while not self._attempt():
                log.warning("copy %s: %s", self._record.id, self.trouble)
                self.cancelled.wait(max(pause, REST * self._instant.held))
                pause = min(2 * pause, LAST_PAUSE)
        except Cancelled:
            log.info("copy %s is cancelled", self._record.id)
        finally:
            self.ended.set()

    def _attempt(self) -> bool:
        """Returns whether the copy is complete."""
        self.trouble = ""
        try:
            with self._copies.turns:
                self._unpaced(0)
                self._prepare()
                self._complete(self._copy_still() if self._is_still else self._instant.copy())
        except (OSError, SidecarError) as error:
            self.trouble = f"{self._record.source} cannot be copied yet: {error}"
        return not self.trouble

    def _prepare(self) -> None:
        for other in self._folder.glob(f"{_WORK}*"):
            if other != self._copier.target:
                shutil.rmtree(other)
        self._copier.target.mkdir(0o700, exist_ok=True)
        if not self._is_still and not tree.has_stamps(self._instant.meter.folder):
            raise SourceChangedError(
                "the controller's machine runs an old client: delete its gluster-client pod"
            )

    def _copy_still(self) -> datetime:
        found = tree.survey(self._copier.source, is_still=True)
        while True:
            self._instant.latest = found
            self._copier.update(found, self._paced)
            if not self._copier.has(found):
                raise SourceChangedError(
                    f"{next(self._copier.behind(found), 'a folder')!r} is listed, but not found"
                )
            # A listing can omit a file that moves between replica sets. The next one has it.
            found = tree.survey(self._copier.source, is_still=True)
            if not any(self._copier.behind(found)):
                return self._copies.clock()

    def _complete(self, instant: datetime) -> None:
        self._copier.finish(self._unpaced)
        used, store = tree.usage(self._copier.target), self._copies.store
        with store.locked(self._record.id) as record:
            self._unpaced(0)
            if record is None or record.state is not State.CREATING or (self._folder / DATA).exists():
                raise Cancelled
            store.write(replace(record, created=instant, copied=used))
            Meter(self._folder).set(limit=record.size, base=used)
            self._copier.target.rename(self._folder / DATA)
            records.sync(self._folder)
        log.info("copy %s has %s; writers were held for %.1f s", record.id, size(used), self._instant.held)

    def _unpaced(self, amount: int) -> None:
        if self.cancelled.is_set() or not self._copies.leads():
            raise Cancelled
        with self._lock:
            self._bytes += amount

    def _paced(self, amount: int) -> None:
        self._unpaced(amount)
        if amount:
            self._copies.throttle.take(amount)


class Copies:
    """Thread-safe. `rate` is in bytes a second."""

    def __init__(
        self, store: Store, rate: float, clock: Callable[[], datetime], leads: Callable[[], bool]
    ) -> None:
        self.store, self.clock, self.leads = store, clock, leads
        self.throttle, self.turns = Throttle(rate), threading.Semaphore(AT_ONCE)
        self._jobs: dict[str, Job] = {}

    def start(self, record: Record, *, is_still: bool) -> Job:
        """Returns the record's running job, or a new one. The caller has locked the record."""
        if (job := self.running(record.id)) is None:
            job = self._jobs[record.id] = Job(record, self, is_still=is_still)
            threading.Thread(target=self._run, args=(record.id, job), name=record.id, daemon=True).start()
        return job

    def running(self, identity: str) -> Job | None:
        return self._jobs.get(identity)

    def _run(self, identity: str, job: Job) -> None:
        try:
            job.run()
        finally:
            del self._jobs[identity]
