"""Copies a tree, and then only what has changed. It keeps owners, modes, times, links, holes, ACLs and the
extended attributes of users."""

from __future__ import annotations

import contextlib
import errno
import os
import shutil
import stat
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Final

from .locks import Locks
from .tree import Attributes, Folder, Names, Survey, opened, unless_gone

THREADS: Final = 8
BATCH: Final = 8
"""How many files of a folder a thread copies in a row."""
BLOCK: Final = 128 << 10
_ZEROS: Final = bytes(BLOCK)
_UNFINISHED: Final = 0
"""In place of a stamp: the target may have anything under that name."""
_KEPT: Final = ("user.", "system.posix_acl_")

Pace = Callable[[int], None]
"""Is called with the bytes of each step before it is taken. It may wait, or raise to end the copy."""


class Copier:
    """`target` exists, and nobody else changes it. After an error, `update` can be called again."""

    def __init__(self, source: Path, target: Path) -> None:
        self.source, self.target = source, target
        self._have: dict[Names, Folder] = {}
        self._xattrs: dict[Names, dict[str, bytes]] = {}
        self._links: dict[tuple[int, int], tuple[Names, str]] = {}
        """Where the copy of a file with several names is, by its inode and stamp."""
        self._linking = Locks()

    def has(self, found: Survey) -> bool:
        """Whether each entry was copied after it got the stamp that it has now."""
        return found.is_whole and found.folders == self._have

    def behind(self, found: Survey) -> Iterator[str]:
        """Yields the paths that `update` would copy."""
        for names, folder in found.folders.items():
            have = self._have.get(names, Folder()).files.copy()
            yield from ("/".join((*names, name)) for name, at in folder.files.items() if have.get(name) != at)

    def update(self, found: Survey, pace: Pace) -> None:
        for names in sorted(self._have.keys() - found.folders.keys(), reverse=True):
            pace(0)
            self._remove_folder(names)
        batches = list[tuple[Names, list[tuple[str, int]]]]()
        for names, folder in found.folders.items():
            if folder != self._have.get(names):
                pace(0)
                missing = self._prepare(names, folder)
                batches += [(names, missing[at : at + BATCH]) for at in range(0, len(missing), BATCH)]
        with ThreadPoolExecutor(THREADS, "copy") as pool:
            list(pool.map(lambda batch: self._copy_batch(batch[0], batch[1], pace), batches))

    def finish(self, pace: Pace) -> None:
        """Gives the folders their attributes, and syncs them. The files are synced already."""

        def finish_one(names: Names) -> None:
            pace(0)
            attributes = self._have[names].attributes
            assert attributes is not None
            with opened(self.target, names, os.O_RDONLY) as handle:
                _apply(handle, attributes, self._xattrs[names])

        with ThreadPoolExecutor(THREADS, "copy") as pool:
            list(pool.map(finish_one, self._have))

    def _remove_folder(self, names: Names) -> None:
        self._have[names] = Folder(None, dict.fromkeys(self._have[names].files, _UNFINISHED))
        with contextlib.suppress(FileNotFoundError), opened(self.target, names[:-1]) as parent:
            shutil.rmtree(names[-1], dir_fd=parent)
        del self._have[names]
        self._xattrs.pop(names, None)

    def _prepare(self, names: Names, wanted: Folder) -> list[tuple[str, int]]:
        """Creates the folder, and removes its outdated files. Returns the names and stamps to copy."""
        have = self._have.setdefault(names, Folder())
        if names and have.attributes is None:
            with contextlib.suppress(FileExistsError), opened(self.target, names[:-1]) as parent:
                os.mkdir(names[-1], 0o700, dir_fd=parent)
        if outdated := [name for name, stamp in have.files.items() if wanted.files.get(name) != stamp]:
            with opened(self.target, names) as folder:
                for name in outdated:
                    have.files[name] = _UNFINISHED
                    with contextlib.suppress(FileNotFoundError):
                        os.unlink(name, dir_fd=folder)
                    del have.files[name]
        if have.attributes != wanted.attributes:
            with unless_gone(), opened(self.source, names, os.O_RDONLY) as folder:
                self._xattrs[names] = _xattrs(folder)
                have.attributes = wanted.attributes
        return [(name, stamp) for name, stamp in wanted.files.items() if name not in have.files]

    def _copy_batch(self, names: Names, batch: Sequence[tuple[str, int]], pace: Pace) -> None:
        """What has vanished stays behind, until the next survey lacks it too."""
        pace(0)
        have = self._have[names].files
        with unless_gone(), opened(self.source, names) as source, opened(self.target, names) as target:
            for name, stamp in batch:
                with unless_gone():
                    found = os.stat(name, dir_fd=source, follow_symlinks=False)
                    have[name] = _UNFINISHED
                    with self._linking.of(key := (found.st_ino, stamp)):
                        if self._link(key, name, target) or _copy(name, found, source, target, pace):
                            have[name] = stamp
                        if found.st_nlink > 1:
                            self._links[key] = names, name

    def _link(self, key: tuple[int, int], name: str, target: int) -> bool:
        """Gives the name to the copy that another name of the file has, if there is one."""
        names, other = self._links.get(key, ((), ""))
        if self._have.get(names, Folder()).files.get(other) != key[1]:
            return False
        with opened(self.target, names) as folder:
            os.link(other, name, src_dir_fd=folder, dst_dir_fd=target, follow_symlinks=False)
        return True


def _copy(name: str, found: os.stat_result, source: int, target: int, pace: Pace) -> bool:
    """Copies anything but a folder. Returns False if the name has changed its kind."""
    if stat.S_ISDIR(found.st_mode):
        return False
    if stat.S_ISREG(found.st_mode):
        return _copy_file(name, source, target, pace)
    if stat.S_ISLNK(found.st_mode):
        os.symlink(os.readlink(name, dir_fd=source), name, dir_fd=target)
    else:
        os.mknod(name, found.st_mode, found.st_rdev, dir_fd=target)
    os.chown(name, found.st_uid, found.st_gid, dir_fd=target, follow_symlinks=False)
    if not stat.S_ISLNK(found.st_mode):
        os.chmod(name, stat.S_IMODE(found.st_mode), dir_fd=target)
    os.utime(name, ns=(found.st_atime_ns, found.st_mtime_ns), dir_fd=target, follow_symlinks=False)
    return True


def _copy_file(name: str, source: int, target: int, pace: Pace) -> bool:
    with contextlib.ExitStack() as handles:
        read = os.open(name, os.O_RDONLY | os.O_NOFOLLOW | os.O_NONBLOCK | os.O_CLOEXEC, dir_fd=source)
        handles.callback(os.close, read)
        if not stat.S_ISREG((found := os.fstat(read)).st_mode):
            return False
        write = os.open(name, os.O_WRONLY | os.O_CREAT | os.O_EXCL | os.O_CLOEXEC, 0o600, dir_fd=target)
        handles.callback(os.close, write)
        end = 0
        for offset in range(0, found.st_size, BLOCK):
            block = os.pread(read, min(BLOCK, found.st_size - offset), offset)
            is_hole = block == _ZEROS[: len(block)]
            pace(0 if is_hole else len(block))
            if not is_hole:
                end = offset + os.pwrite(write, block, offset)
                if end < offset + len(block):
                    raise OSError(errno.ENOSPC, os.strerror(errno.ENOSPC), name)
        if end != found.st_size:
            os.ftruncate(write, found.st_size)
        _apply(write, Attributes.of(found), _xattrs(read))
    return True


def _xattrs(handle: int) -> dict[str, bytes]:
    found = {}
    for name in os.listxattr(handle):
        try:
            if name.startswith(_KEPT):
                found[name] = os.getxattr(handle, name)
        except OSError as error:
            if error.errno != errno.ENODATA:  # it has been removed since, which changes the stamp
                raise
    return found


def _apply(handle: int, attributes: Attributes, xattrs: dict[str, bytes]) -> None:
    """A change of the owner clears the set-user-ID bit, and an ACL changes the mode: hence the order."""
    os.chown(handle, attributes.owner, attributes.group)
    for name, value in xattrs.items():
        os.setxattr(handle, name, value)
    os.chmod(handle, stat.S_IMODE(attributes.mode))
    os.utime(handle, ns=(attributes.accessed, attributes.modified))
    os.fsync(handle)
