"""Creates, expands, deletes and restores claims and snapshots. Every operation can be repeated.

Only the call that answers Kubernetes makes a record READY. So nobody has ever used a folder in the state
CREATING, and `housekeeping` may remove one that nobody asks for.
"""

from __future__ import annotations

import itertools
import os
import time
from collections.abc import Callable
from contextlib import suppress
from dataclasses import replace
from datetime import datetime
from pathlib import Path
from typing import Final

from gluster_sidecar.contract.amounts import size
from gluster_sidecar.contract.claims import DATA, OnDelete, Parameters, State, view_name
from gluster_sidecar.contract.refusal import Code, Refusal

from .copies import drafts, sharing
from .copies.runner import Copies, Job
from .placement import Placer
from .store import folder_notes, records
from .store.bricks import Bricks
from .store.capacity import Capacity
from .store.catalog import LOCK_SECONDS, Store
from .store.locks import Locks
from .store.meter import Audit, Meter
from .store.records import Lending, Record

NOT_PROMISED: Final = "cannot be promised"
GOES_ON: Final = " (this call has timed out, and the copy goes on)"
"""CloudNativePG gives a backup up at any error without the words "timed out"."""
NO_FAILURE: Final = "nothing has failed, and the PVC is bound once its files are there: "
"""CSI has no answer for a volume in the making but an error, which Kubernetes shows as a failure."""
_MIB: Final = 1 << 20
_LIVE = (State.CREATING, State.READY)


class Provisioner:
    """Thread-safe. Methods raise Refusal, Damaged or OSError. `overcommit` is in percent; 0 for no bound."""

    def __init__(self, store: Store, copies: Copies, overcommit: int, clock: Callable[[], datetime]) -> None:
        self.store, self.copies, self.clock, self._overcommit = store, copies, clock, overcommit
        self._names, self.placer = Locks(), Placer(store, overcommit, self._kept_by_id)
        self.capacity = Capacity(store.root)
        self._trashed: dict[Record, int] = {}
        self.asked: dict[str, float] = {}
        """When Kubernetes last asked for each ID to be created, by the monotonic clock."""
        self.unremoved: set[str] = set()
        """The IDs whose removal waits or fails, so that nobody waits for their room."""

    def allowed(self, *, counts_trash: bool = True) -> int | None:
        """The most bytes that may be promised. What the trash keeps is not there to be promised."""
        if not self._overcommit:
            return None
        volume, kept = self.capacity.measure(), self._kept() if counts_trash else 0
        return max(0, volume.f_blocks * volume.f_frsize - kept) * self._overcommit // 100

    def _kept(self) -> int:
        return sum(self._kept_by_id().values())

    def _kept_by_id(self) -> dict[str, int]:
        """The bytes of deleted PVCs and set-aside files. Each meter is read once, because nobody writes."""
        known, earlier = self.store.all(), self._trashed
        trashed = (record for record in known if record.state is State.TRASHED)
        deleted = [record for record in trashed if not (record.is_snapshot or record.aside or record.is_view)]
        usage = {
            record: earlier[record] if record in earlier else self._metered(record) for record in deleted
        }
        self._trashed = metered = {record: used for record, used in usage.items() if used is not None}
        aside = (record for record in known if record.aside and record.state is not State.REMOVING)
        return {record.id: metered.get(record, record.size) for record in deleted} | {
            record.id: record.copied for record in aside
        }

    def _metered(self, record: Record) -> int | None:
        """None if the meter is missing or cannot be read."""
        meter = Meter(self.store.folder(record.id))
        try:
            return meter.used() if meter.terms().limit else None
        except OSError:
            return None

    def promised(self) -> int:
        return sum(self.store.promises().values())

    def ready(self, identity: str, *, is_snapshot: bool) -> Record:
        with self.store.locked(identity) as record:
            return _ready(identity, record, is_snapshot=is_snapshot)

    def with_files(self, record: Record) -> Record:
        """Returns a borrower's owner, which has the quota, or else the record itself."""
        return self.ready(record.lender, is_snapshot=False) if record.lender else record

    def named(self, name: str, *, is_snapshot: bool) -> Record | None:
        live = (one for one in self.store.all() if one.state in _LIVE and one.is_snapshot == is_snapshot)
        return next((one for one in live if one.name == name and not one.aside), None)

    def create(self, wanted: Record, seconds: float, after_wait: Callable[[], None] = lambda: None) -> Record:
        """Returns the ready record of that name. Waits up to `seconds` for its copy, which then goes on."""
        with self._names.of(wanted.name, LOCK_SECONDS):
            identity = (self.named(wanted.name, is_snapshot=wanted.is_snapshot) or self._add(wanted)).id
        self.asked[identity] = time.monotonic()
        if isinstance(found := self._advance(identity), Job) and found.ended.wait(seconds):
            after_wait()
            found = self._advance(identity)
        if isinstance(found, Record):
            return found
        # Kubernetes lets a user delete a snapshot in the making only after an error that is final.
        if trouble := found.trouble:
            raise Refusal(Code.FAILED_PRECONDITION, trouble)
        raise Refusal(Code.ABORTED, f"{'' if wanted.is_snapshot else NO_FAILURE}{found.progress()}{GOES_ON}")

    def abandon(self, name: str) -> bool:
        """Removes the unfinished claim of that name, if there is one. Returns False if it is ready."""
        if (known := self.named(name, is_snapshot=False)) is None:
            return True
        with self.store.locked(known.id) as record:
            if record is not None and record.state is State.CREATING:
                self.store.move(record, State.REMOVING)
                if job := self.copies.running(record.id):
                    job.cancelled.set()
            return record is None or record.state is not State.READY

    def _add(self, wanted: Record) -> Record:
        if not wanted.source:
            return self._add_under_free_id(wanted)
        with self.store.locked(wanted.source) as source:  # keeps it until the new record needs it
            if not (source and source.aside and wanted.is_view):
                source = _ready(wanted.source, source, is_snapshot=wanted.source.startswith("snapshot-"))
            if wanted.is_view and not (source.is_snapshot or source.aside):
                return self._add_borrower(wanted, source)
            if source.lender and source.is_read_only:
                raise Refusal(
                    Code.FAILED_PRECONDITION,
                    f"PVC {source.title} may only read the files that it borrows, and a snapshot or clone"
                    " would pause their writers: take it of the owner, or use `kubectl gluster import`",
                )
            is_metered = not self.store.is_set_aside(source.shown)
            used = Meter(self.store.folder(source.shown)).used() if is_metered else source.copied
            new = replace(wanted, origin=source.shown, copied=used)
            return self._add_under_free_id(sharing.expected(new, self.store.all()))

    def _add_borrower(self, wanted: Record, owner: Record) -> Record:
        """The caller has locked the owner. The borrower's size is the owner's quota."""
        if owner.is_released or owner.is_view:
            raise Refusal(
                Code.FAILED_PRECONDITION, f"PVC {owner.title} is deleted, or has no files of its own"
            )
        _require_quota(owner, wanted.size)
        self.store.mark(owner, Lending.LENT)
        return self._add_under_free_id(replace(wanted, origin=owner.id, size=owner.size))

    def _add_under_free_id(self, wanted: Record) -> Record:
        """A name may return while its former folder is in the trash."""
        first = records.id_for(wanted.name, is_snapshot=wanted.is_snapshot)
        for identity in itertools.chain([first], (f"{first}-{number}" for number in itertools.count(2))):
            with self.store.locked(identity, is_new=True) as found:
                if found is None:
                    return self._promise(replace(wanted, id=identity), None)
                if found.name == wanted.name and found.state in _LIVE and not found.aside:
                    return found
        raise AssertionError("numbers have no end")

    def _promise(self, record: Record, before: Record | None) -> Record:
        """Writes the record if the bound on overcommit allows it. A new one gets its home."""
        more = max(0, self.store.promised(record) - (self.store.promised(before) if before else 0))
        with self.placer.lock:
            # In this order, a PVC that is deleted meanwhile counts twice rather than not at all.
            promised, allowed = self.promised(), self.allowed(counts_trash=not record.is_for_backup)
            if more and allowed is not None and promised + more > allowed:
                kept = self._kept()
                discard = f"free the {size(kept)} in the trash with `kubectl gluster claims discard`, "
                raise Refusal(
                    Code.RESOURCE_EXHAUSTED,
                    f"{size(more)} more {NOT_PROMISED}: {size(promised)} of {size(allowed)} are already"
                    f" requested, with overcommitPercent {self._overcommit}; {discard if kept else ''}"
                    "delete PVCs or snapshots, add storage nodes or disk space, or raise that setting",
                )
            if before is None:
                record, home = self.placer.place(record)
                self.store.note_home(record.id, home)
            self.store.note(record)
        return self.store.write(record) if before else self.placer.settle(record, home)

    def _advance(self, identity: str) -> Record | Job:
        with self.store.locked(identity) as record:
            if record is None or record.state not in _LIVE:
                raise Refusal(Code.ABORTED, f"{identity} was deleted meanwhile")
            if record.state is State.READY:
                return record
            data = self.store.folder(identity) / DATA
            if not record.source:
                _make_data(data, record.parameters)
            elif not record.is_view and not data.exists():
                is_still = record.origin.startswith("snapshot-") or self.store.is_set_aside(record.origin)
                return self.copies.start(record, self._promise, is_still=is_still)
            elif not record.is_for_backup:
                drafts.remove(data.parent)
            (meter := Meter(data.parent)).set(limit=record.size)
            if not (record.is_snapshot or record.is_view):
                meter.begin_audit(Audit())  # only then do clients reserve their room
            if not record.source:  # it has no inodes to count
                with suppress(OSError):  # while a replica set is down, the first count does this
                    meter.set(per_folder=Bricks(data.parent).inodes_per_folder())
            return self.store.move(record, State.READY)

    def expand(self, identity: str, wanted: int) -> Record:
        with self.store.locked(identity) as found:
            record = _ready(identity, found, is_snapshot=False)
            if record.lender:  # it can only catch up with its owner
                _require_quota(self.with_files(record), wanted)
            if wanted > record.size:
                record = self._promise(
                    replace(self.placer.expanded(record, wanted - record.size), size=wanted), record
                )
            Meter(self.store.folder(identity)).set(limit=record.size)
            return record

    def delete(self, identity: str, *, is_snapshot: bool) -> None:
        """Moves a claim with files of its own to the trash, unless its class says otherwise. One that
        has been borrowed is only released, and `lending` does the rest."""
        with self.store.locked(identity) as record:
            if (
                record is None
                or record.aside
                or record.is_snapshot != is_snapshot
                or record.state not in _LIVE
            ):
                return
            if record.lending or self.store.is_borrowed(identity):
                self.store.mark(record, Lending.RELEASED)
            else:
                self.retire(record)

    def retire(self, record: Record) -> None:
        """Ends the life of a record that the caller has locked."""
        is_kept = record.is_for_backup if record.is_snapshot else not record.is_view
        if is_kept and record.state is State.READY and record.parameters.on_delete is OnDelete.TRASH:
            self.store.move(record, State.TRASHED, self.clock())
        else:
            self.store.move(record, State.REMOVING)

    def purge(self, identity: str) -> None:
        """Ends a claim's time in the trash."""
        with self.store.locked(identity) as record:
            if record is not None and record.state is State.TRASHED:
                self.store.move(record, State.REMOVING)

    def restore(self, identity: str, title: str) -> Record:
        """Takes a claim out of the trash, or returns a view of set-aside files. The bound on overcommit does
        not keep anybody from their files."""
        if (entry := self.store.refresh(identity)) and entry.aside:
            return self._view(entry, title)
        with self.store.locked(identity) as record:
            if record is not None and record.lending and record.state is not State.REMOVING:
                record = self.store.mark(record, Lending.LENT)
            if record is not None and record.state is State.TRASHED and not record.is_snapshot:
                folder_notes.note_undeleted(self.store.folder(identity), record.trashed or self.clock())
                if not (data := self.store.folder(identity) / DATA).exists():  # see `empty_claims`
                    _make_data(data, record.parameters)
                record = self.store.move(record, State.READY)
            record = _ready(identity, record, is_snapshot=False)
            return record if record.title == title else self.store.write(replace(record, title=title))

    def _view(self, entry: Record, title: str) -> Record:
        """It is read-only, because clients keep charging a file that has moved to its former PVC."""
        view = Record(
            name=view_name(entry.id, title),
            size=(entry.copied // _MIB + 1) * _MIB,
            created=self.clock(),
            title=title,
            modes=("ReadOnlyMany",),
            source=entry.id,
            is_view=True,
        )
        return self.create(view, 0)


def _make_data(data: Path, parameters: Parameters) -> None:
    data.mkdir(exist_ok=True)
    os.chown(data, parameters.owner, parameters.group)
    data.chmod(parameters.mode)
    records.sync(data)


def _require_quota(owner: Record, wanted: int) -> None:
    if wanted > owner.size:
        first = f"restore it with `kubectl gluster claims restore {owner.id}` and " * owner.is_released
        raise Refusal(
            Code.OUT_OF_RANGE,
            f"storage {size(wanted)} is more than the quota of {size(owner.size)}, which belongs to the owner"
            f" {owner.title}: request at most that, or {first}expand the owner",
        )


def _ready(identity: str, record: Record | None, *, is_snapshot: bool) -> Record:
    if record is None or record.aside or record.is_snapshot != is_snapshot or record.state is not State.READY:
        raise Refusal(Code.NOT_FOUND, f"there is no {'snapshot' if is_snapshot else 'PVC'} {identity!r}")
    return record
