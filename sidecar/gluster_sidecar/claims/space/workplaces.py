"""The Jobs' folders in the scratch space. Each lives as long as its lock. Functions raise OSError.

A folder is renamed before it is deleted. A Job that has only lost its lock then misses all of its files at
once, and cannot take the rest for complete.
"""

from __future__ import annotations

import errno
import fcntl
import logging
import os
import secrets
import shutil
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path
from typing import IO, Final

from gluster_sidecar.claims.store import homes, tree
from gluster_sidecar.common.system.file_locks import try_lock

log = logging.getLogger(__name__)

FOLDER: Final = ".restores"
_LOCK: Final = "lock"
_RETIRED: Final = ".removing-"


def folders(scratch: Path) -> list[Path]:
    with tree.unless_gone(), os.scandir(scratch) as entries:
        return [Path(entry) for entry in entries if entry.is_dir(follow_symlinks=False)]
    return []


@contextmanager
def occupied(
    place: Path, say: Callable[[str], None], beside: Path | None = None, becomes: Path | None = None
) -> Iterator[None]:
    """Gives the block a new folder, once no other Job has one of that name. It shares the home of the claim
    `beside`. Unless the block fails, the folder is then renamed to `becomes`, if that is given."""
    while (lock := _acquire(place, say, beside)) is None:
        _delete_retired(place.parent)
    try:
        yield
        if not _is_current(lock, place):
            raise OSError(
                "the Job has lost its scratch files while it was cut off from the storage: repeat the command"
            )
        if becomes:
            (place.rename(becomes) / _LOCK).unlink()
    finally:
        with _logging_errors(place), lock:
            if _is_current(lock, place):
                _retire(place)
        _delete_retired(place.parent)


def retire_dead(scratch: Path) -> bool:
    """Renames the folders of dead Jobs, which is quick. Returns whether any awaits its deletion."""
    for place in folders(scratch):
        if not place.name.startswith(_RETIRED):
            with _logging_errors(place), tree.unless_gone():
                _retire_if_dead(place)
    return any(place.name.startswith(_RETIRED) for place in folders(scratch))


def remove_dead(scratch: Path) -> bool:
    """Creates nothing, so it works on a full disk. Returns False if something could not be deleted."""
    return not retire_dead(scratch) or _delete_retired(scratch)


def _acquire(place: Path, say: Callable[[str], None], beside: Path | None) -> IO[str] | None:
    """Returns None if the folder has gone meanwhile, or had the files of a Job that has died."""
    with suppress(FileExistsError):
        if beside:
            homes.create_beside(place, beside)
        else:
            place.mkdir(0o700)
    with tree.unless_gone(), ExitStack() as stack:
        lock = stack.enter_context((place / _LOCK).open("a"))
        if not try_lock(lock.fileno()):
            say("Waiting for another Job that does the same")
            fcntl.flock(lock, fcntl.LOCK_EX)
        if _is_current(lock, place):
            if os.listdir(place) == [_LOCK]:
                stack.pop_all()
                return lock
            _retire(place)
    if place.is_symlink() or place.is_file():
        raise NotADirectoryError(errno.ENOTDIR, os.strerror(errno.ENOTDIR), str(place))
    return None


def _retire_if_dead(place: Path) -> None:
    names = os.listdir(place)
    if not names:
        place.rmdir()  # fails if a Job has just created its lock
    elif _LOCK not in names:
        _retire(place)
    else:
        with (place / _LOCK).open("r+") as lock:
            if try_lock(lock.fileno()) and _is_current(lock, place):
                _retire(place)


def _is_current(lock: IO[str], place: Path) -> bool:
    """Opens the file again, because a `stat` may come from the cache of this client."""
    with tree.unless_gone(), (place / _LOCK).open() as current:
        return os.path.sameopenfile(lock.fileno(), current.fileno())
    return False


def _retire(place: Path) -> None:
    place.rename(place.with_name(f"{_RETIRED}{secrets.token_hex(8)}"))


def _delete_retired(scratch: Path) -> bool:
    """Others may be deleting the same folders. Returns whether all have gone."""
    with _logging_errors(scratch):
        retired = [place for place in folders(scratch) if place.name.startswith(_RETIRED)]
        for place in retired:
            shutil.rmtree(place, ignore_errors=True)
        for place in retired:
            with tree.unless_gone():
                shutil.rmtree(place)  # raises the reason why something is left
        return True
    return False


@contextmanager
def _logging_errors(place: Path) -> Iterator[None]:
    try:
        yield
    except OSError as error:
        log.warning("the scratch files in %s are not removed yet: %s", place.name, error)
