"""The records of all claims and snapshots, with a copy in memory for lists and sums."""

from __future__ import annotations

import contextlib
import errno
import os
import shutil
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import replace
from datetime import datetime
from pathlib import Path
from typing import Final

from gluster_sidecar.contract.claims import State

from . import homes, records
from .homes import Home
from .locks import Locks
from .records import Damaged, Lending, Record

LOCK_SECONDS: Final = 10.0
_ACLS: Final = ("system.posix_acl_default", "system.posix_acl_access")


@contextmanager
def unless_down() -> Iterator[None]:
    """Ends the block if it needs a replica set that is down."""
    try:
        yield
    except OSError as error:
        if error.errno != errno.ENOTCONN:
            raise


class Store:
    """Thread-safe. Whoever changes a record holds it by `locked`, which reads it from the volume."""

    def __init__(self, root: Path) -> None:
        self.root = root
        self._records: dict[str, Record] = {}
        self._damaged: dict[str, str] = {}
        self._homes: dict[str, Home | None] = {}
        self._locks = Locks()
        self._has_read_all = False
        self.lacks_records = False
        """Whether a replica set was down at each `load` so far, so that unknown records may exist."""

    def begin_term(self) -> None:
        """Another controller may have added records, or given homes."""
        self._has_read_all = False

    def load(self) -> None:
        """Closes the folder to other users, and reads all records that can be reached."""
        try:
            self._close_root()
            names, is_listed = os.listdir(self.root), True
        except OSError as error:
            running = [each for each in homes.sets(self.root) if each.room]
            if error.errno != errno.ENOTCONN or not running:
                raise
            names, is_listed = [name for each in running for name in homes.names(self.root, each.name)], False
        unread = {*names, *self._records.copy(), *self._damaged.copy()}
        for identity in unread.copy():
            with unless_down():
                self._load(identity)
                unread.remove(identity)
        self._has_read_all |= is_listed and not unread
        self.lacks_records = not self._has_read_all

    def _close_root(self) -> None:
        for name in _ACLS:  # inherited from the volume's root
            try:
                os.removexattr(self.root, name)
            except OSError as error:
                if error.errno not in (errno.ENODATA, errno.EOPNOTSUPP):
                    raise
        if self.root.stat().st_mode & 0o7777 != 0o700:
            os.chown(self.root, os.geteuid(), os.getegid())
            self.root.chmod(0o700)

    def _load(self, identity: str) -> None:
        with contextlib.suppress(Damaged), self.locked(identity) as record:
            if record is None and records.ID.fullmatch(identity):
                self._remove_empty(identity)
            elif record and (self.home(identity) or not self._has_read_all):
                self.refresh_home(identity)

    def home(self, identity: str) -> Home | None:
        """Returns None for a folder that is spread, or unknown."""
        return self._homes.get(identity)

    def refresh_home(self, identity: str) -> Home | None:
        home = self._homes[identity] = homes.of(self.folder(identity))
        return home

    def note_home(self, identity: str, home: Home | None) -> None:
        """Reserves room on the replica set before the folder is made."""
        self._homes[identity] = home

    def promises(self) -> dict[str, int]:
        return {record.id: self.promised(record) for record in self.all()}

    def all(self) -> list[Record]:
        return sorted(self._records.copy().values(), key=lambda record: record.id)

    def shared(self, record: Record) -> int:
        """Returns how much of a snapshot an earlier one already counts."""
        earlier = ((self._records.get(identity), amount) for identity, amount in record.shares)
        return next((amount for other, amount in earlier if other and other.state is State.READY), 0)

    def promised(self, record: Record) -> int:
        """A refill keeps hard links, so a shared file counts once. It keeps no reflinks, so those count in
        full."""
        return max(0, record.promised - self.shared(record))

    def is_set_aside(self, identity: str) -> bool:
        record = self._records.get(identity)
        return record is not None and record.aside is not None

    def is_borrowed(self, identity: str) -> bool:
        return any(record.lender == identity for record in self._records.copy().values())

    def refresh(self, identity: str) -> Record | None:
        """Reads a record that another process may have changed. Raises like `locked`."""
        with self.locked(identity) as record:
            return record

    def damaged(self) -> dict[str, str]:
        """Says for each such folder what is wrong."""
        return self._damaged.copy()

    def folder(self, identity: str) -> Path:
        return self.root / identity

    @contextmanager
    def locked(self, identity: str, *, is_new: bool = False) -> Iterator[Record | None]:
        """Yields None for any text that names no record. With `is_new`, that includes an unknown ID that only
        a replica set could have which is down. Raises Damaged, or Refusal if it stays locked."""
        with self._locks.of(identity, LOCK_SECONDS):
            record = None
            with unless_down() if is_new and identity not in self._records else contextlib.nullcontext():
                record = self._read(identity) if records.ID.fullmatch(identity) else None
            try:
                yield record
            except OSError:
                with contextlib.suppress(OSError, Damaged):  # the change may have happened
                    self._read(identity)
                raise

    def _read(self, identity: str) -> Record | None:
        try:
            record = records.read(self.folder(identity))
        except Damaged as error:
            self._damaged[identity] = str(error)
            self._records.pop(identity, None)
            raise
        self._damaged.pop(identity, None)
        if record is None:
            self._records.pop(identity, None)
            self._homes.pop(identity, None)
        else:
            if identity not in self._homes:
                self.refresh_home(identity)
            self._records[identity] = record
        return record

    def note(self, record: Record) -> Record:
        """Changes only the copy in memory, such as to reserve space before `write`."""
        self._records[record.id] = record
        return record

    def write(self, record: Record) -> Record:
        # An empty folder is from a try whose sync has failed.
        if not (folder := self.folder(record.id)).exists() or not os.listdir(folder):
            folder.mkdir(exist_ok=True)
            folder.chmod(0o711)  # the bricks let a pod's user reach `data` only through it
            if not self.home(record.id):  # `homes.create` has synced it, without the other sets
                records.sync(self.root)
        records.write(folder, record)
        return self.note(record)

    def move(self, record: Record, state: State, trashed: datetime | None = None) -> Record:
        after = replace(record, state=state, trashed=trashed and trashed.replace(microsecond=0))
        records.change_state(self.folder(record.id), record, after)
        return self.note(after)

    def mark(self, record: Record, lending: Lending) -> Record:
        if record.lending is not lending:
            records.change_lending(self.folder(record.id), record.lending, lending)
        return self.note(replace(record, lending=lending))

    def remove(self, record: Record) -> None:
        """Removes a folder in the state REMOVING, which is final. The record goes last, so that a removal
        that is interrupted is resumed."""
        folder = self.folder(record.id)
        for below in [path for path in folder.iterdir() if path.is_dir() and not path.is_symlink()]:
            shutil.rmtree(below)
        records.sync(folder)
        with self.locked(record.id) as found:
            if found is not None and found.state is State.REMOVING:
                (folder / found.file_name).unlink()
                self._remove_empty(record.id)
                del self._records[record.id]
                self._homes.pop(record.id, None)

    def _remove_empty(self, identity: str) -> None:
        """Removes what an interrupted creation or removal has left: the meter, or a draft."""
        with contextlib.suppress(FileNotFoundError):
            left = list(self.folder(identity).iterdir())
            if not any(path.is_dir() for path in left):
                for path in left:
                    path.unlink()
                self.folder(identity).rmdir()
