"""Removes deleted claims and snapshots in turns, and says how far each is.

Each brick deletes its own copy, which takes a few requests for all files (posix-purge.c in
sidecar/glusterfs). A brick that has missed a rename may still have a folder here that has moved to a living
claim. So the bricks first count the files, and delete only once all have answered and none has a mark on a
folder. Until then, and with `performance.nl-cache`, ordinary requests remove one name at a time. The bricks
refuse to count while a rebalance works in the folder, which leaves it on seeing an attribute (dht-mover.c).
"""

from __future__ import annotations

import errno
import logging
import os
import time
from collections.abc import Callable, Generator, Iterable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, suppress
from dataclasses import dataclass
from typing import Final

from gluster_sidecar.contract.claims import Removed, State
from gluster_sidecar.errors import SidecarError

from .store import tree
from .store.bricks import Bricks, Sweep
from .store.catalog import Store
from .store.progress import Progress
from .store.records import Record

log = logging.getLogger(__name__)

TURN_SECONDS: Final = 0.2
"""A brick works as long for one request."""
MARK_SECONDS: Final = 1.0
"""The change of the record's state leaves a mark on its folder for less than this."""
SURVEY_SECONDS: Final = 30.0
"""How long ordinary requests go on before the bricks are asked again; or ten times as long as that took."""
RETRY_SECONDS: Final = 2.0
_TOTAL: Final = "user.claim.files"
"""An attribute of the record. It records that deletion is safe, because deleting erases the evidence."""
_REMOVED: Final = "user.claim.removed"


@dataclass(frozen=True, slots=True)
class _Survey:
    sets: list[list[str]]
    left: dict[str, int]
    """The files of each brick that runs."""
    is_agreed: bool

    @property
    def files(self) -> int:
        return sum(max(self.left.get(brick, 0) for brick in copies) for copies in self.sets)


class _Removal:
    def __init__(self, store: Store, record: Record) -> None:
        self.record, self._store, self._folder = record, store, store.folder(record.id)
        self._bricks, self._is_agreed = Bricks(self._folder), False
        self._progress: Progress | None = None
        self._done, self._survey_took = 0, 0.0
        self.steps, self.due, self.error = self._steps(), 0.0, ""

    def removed(self) -> Removed:
        if (progress := self._progress) is None:
            return Removed(self._done, obstacle=self.error)
        seconds = None if (left := progress.seconds_left) is None or self.error else round(left)
        return Removed(progress.done, progress.total, seconds, self.error)

    def fail(self, error: Exception) -> None:
        """Waits longer after an attempt that has taken long."""
        log.warning("%s is not removed yet: %s", self.record.id, error)
        self.steps.close()
        self.error = (error.strerror if isinstance(error, OSError) else None) or str(error)
        self.steps, self.due = self._steps(), time.monotonic() + max(RETRY_SECONDS, 10 * self._survey_took)

    def _steps(self) -> Generator[float, None, None]:
        """This and what it calls yield after each short piece of work the seconds until the next."""
        self._recall()
        with suppress(OSError):  # on a full disk, a rebalance leaves the folder only when it is through
            os.setxattr(self._folder, _REMOVED, b"1")
        with closing(tree.unlink_below(self._folder)) as names:
            while True:
                survey = yield from self._survey()
                if survey and self._is_agreed and (yield from self._purge(survey)):
                    break
                if (yield from self._unlink(names)):
                    break
        self._store.remove(self.record)

    def _recall(self) -> None:
        with suppress(OSError, ValueError):
            total = int(os.getxattr(self._folder / self.record.file_name, _TOTAL))
            self._progress, self._is_agreed = self._progress or Progress(total), True

    def _survey(self) -> Generator[float, None, _Survey | None]:
        """Returns None if the bricks cannot count."""
        began = time.monotonic()
        try:
            survey = yield from self._count(stops_at_mark=not self._is_agreed)
            if survey is None:
                yield MARK_SECONDS
                survey = yield from self._count(stops_at_mark=False)
        except OSError as error:
            if error.errno == errno.ENOTCONN:
                raise
            if error.errno == errno.EBUSY:
                raise OSError(errno.EBUSY, "waiting for the rebalance to leave it") from error
            if error.errno != errno.EOPNOTSUPP:
                log.warning("the bricks cannot count %s: %s", self.record.id, error)
            return None
        finally:
            self._survey_took = time.monotonic() - began
        assert survey
        if self._progress is None or survey.files > self._progress.total:
            self._progress = Progress(self._done + survey.files)
        self._note(self._progress.total - survey.files)
        if survey.is_agreed and not self._is_agreed:
            self._is_agreed = True
            with suppress(OSError):  # as on a full disk
                os.setxattr(self._folder / self.record.file_name, _TOTAL, b"%d" % self._progress.total)
        yield 0.0
        return survey

    def _count(self, *, stops_at_mark: bool) -> Generator[float, None, _Survey | None]:
        sets, is_agreed = self._bricks.sets(), True
        left = {brick: 0 for copies in sets for brick in copies}
        positions = dict.fromkeys(left, "")
        while positions:
            sweeps = _on_each(positions, lambda brick: self._bricks.count(brick, positions[brick]))
            for brick, sweep in sweeps.items():
                is_agreed &= sweep is not None and not sweep.is_marked
                if sweep is None:
                    del left[brick], positions[brick]
                elif sweep.is_marked and stops_at_mark:
                    return None
                else:
                    left[brick] += sweep.files
                    positions[brick] = sweep.position
                    if not sweep.is_cut:
                        del positions[brick]
            _require_all_sets(sets, left)
            yield 0.0
        return _Survey(sets, left, is_agreed)

    def _purge(self, survey: _Survey) -> Generator[float, None, bool]:
        """Returns False if a brick fails. All must be empty in the same turn, because a heal or a rebalance
        can bring names back. The heal of the folder's own removal empties a brick that is down."""
        assert self._progress
        while True:
            sets = self._bricks.sets()
            try:
                replies = _on_each((brick for copies in sets for brick in copies), self._bricks.remove)
            except OSError as error:
                log.warning("the bricks cannot remove %s: %s", self.record.id, error)
                return False
            sweeps = {brick: sweep for brick, sweep in replies.items() if sweep is not None}
            _require_all_sets(sets, sweeps)
            for brick, files in survey.left.items():
                sweep = sweeps.get(brick)
                survey.left[brick] = max(0, files - sweep.files) if sweep and sweep.is_cut else 0
            self._note(self._progress.total - survey.files)
            if not any(sweep.is_cut for sweep in sweeps.values()):
                return True
            yield 0.0

    def _unlink(self, names: Iterator[bool]) -> Generator[float, None, bool]:
        """Returns whether all are gone."""
        until = time.monotonic() + max(SURVEY_SECONDS, 10 * self._survey_took)
        for is_file in names:
            self._note(self._done + is_file)
            yield 0.0
            if time.monotonic() > until:
                return False
        return True

    def _note(self, done: int) -> None:
        if done > self._done:
            self._done, self.error = done, ""
        if self._progress:
            self._progress.note(done, time.monotonic())


class Removals:
    """One thread calls `round`. Any may call the rest."""

    def __init__(self, store: Store) -> None:
        self._store = store
        self._running: dict[str, _Removal] = {}

    def start(self, record: Record) -> bool:
        """Takes a record in the state REMOVING that nothing needs. Returns whether its room is coming."""
        if (removal := self._running.get(record.id)) is None:
            removal = self._running[record.id] = _Removal(self._store, record)
        return not removal.error

    def progress(self) -> dict[str, Removed]:
        return {identity: removal.removed() for identity, removal in self._running.copy().items()}

    def round(self) -> None:
        """Gives each removal a turn."""
        for removal in self._running.copy().values():
            try:
                if time.monotonic() >= removal.due and not self._turn(removal):
                    removal.steps.close()
                    del self._running[removal.record.id]
            except (OSError, SidecarError) as error:
                removal.fail(error)

    def _turn(self, removal: _Removal) -> bool:
        """Returns whether it needs another."""
        record = removal.record
        # Another leader may have removed it, and given its name to a new claim.
        if record.state is not State.REMOVING or self._store.refresh(record.id) != record:
            return False
        end = time.monotonic() + TURN_SECONDS
        for pause in removal.steps:
            removal.due = time.monotonic() + pause
            if pause or removal.due > end:
                return True
        log.info("%s (%s) is removed", record.id, record.title)
        return False


def _on_each(bricks: Iterable[str], ask: Callable[[str], Sweep | None]) -> dict[str, Sweep | None]:
    names = list(bricks)
    with ThreadPoolExecutor(len(names), "removal") as pool:
        return dict(zip(names, pool.map(ask, names), strict=True))


def _require_all_sets(sets: list[list[str]], running: Iterable[str]) -> None:
    if any(set(copies).isdisjoint(running) for copies in sets):
        raise OSError(errno.ENOTCONN, "a replica set is down")
