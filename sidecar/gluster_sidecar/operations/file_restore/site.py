"""A folder of a PVC as a Job sees it that may not be root."""

from __future__ import annotations

import os
import shutil
import stat
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from pathlib import Path
from typing import Final

from gluster_sidecar.claims.copies.engine import files
from gluster_sidecar.claims.space.room import Available
from gluster_sidecar.claims.store import records
from gluster_sidecar.common.system.file_locks import try_lock
from gluster_sidecar.operations.changes.aside import Aside
from gluster_sidecar.operations.changes.errors import Refused

WORK_FOLDER: Final = ".gluster-restore"
REPLACED_PREFIX: Final = ".gluster-replaced-"


@dataclass(frozen=True, slots=True)
class FolderSite:
    """Methods raise OSError."""

    target: Path
    replaced: Aside
    """Stays in the PVC, where its owner can reach it."""

    def room(self) -> Available:
        """The client shows no more than the quota leaves."""
        state = os.statvfs(self.target)
        return Available(state.f_bavail * state.f_frsize, 0)

    def make_room(self, needed: int) -> None:
        """The controller frees what it can when the writes of a PVC wait."""

    @contextmanager
    def scratch(self) -> Iterator[Path]:
        """Takes over what a killed Job has left. Raises Refused while another Job works here."""
        (work := self.target / WORK_FOLDER).mkdir(0o700, exist_ok=True)
        with files.opened(str(lock := work / "lock"), os.O_RDWR | os.O_CREAT | os.O_NOFOLLOW) as handle:
            if not _is_locked(handle, lock):
                raise Refused("another restore works in that folder: repeat the command after it")
            try:
                _remove(place := work / "scratch")
                place.mkdir(0o700)
                yield place
            finally:
                _remove(place)
                lock.unlink()
        with suppress(OSError):  # the next Job has begun
            work.rmdir()

    @contextmanager
    def aside(self, *, is_needed: bool) -> Iterator[Aside]:
        for folder in (self.replaced.folder, self.replaced.data):
            make_like_parent(folder)
        records.sync(self.target)
        try:
            yield self.replaced
        finally:
            if not self.replaced.has_files:
                shutil.rmtree(self.replaced.folder)


def make_like_parent(folder: Path) -> None:
    """Creates a folder that those can read and delete who can the one above."""
    above = folder.parent.stat()
    folder.mkdir(0o700)
    if os.getuid() == 0:
        os.chown(folder, above.st_uid, above.st_gid, follow_symlinks=False)
    folder.chmod(stat.S_IMODE(above.st_mode) | stat.S_IRWXU)


def _is_locked(handle: int, path: Path) -> bool:
    """The former holder removes the file before it lets go."""
    with suppress(FileNotFoundError):
        return try_lock(handle) and os.path.samestat(os.fstat(handle), path.lstat())
    return False


def _remove(folder: Path) -> None:
    """A loaded folder may forbid its owner to write."""
    if not os.path.lexists(folder):
        return
    for above, below, _ in os.walk(folder):
        for path in (Path(above, name) for name in below):
            if not path.is_symlink():
                path.chmod(0o700)
    shutil.rmtree(folder)
