"""Reads and writes one file of any kind, with its owner, mode, times, holes, ACL and `user.*` attributes."""

from __future__ import annotations

import errno
import os
import stat
from collections.abc import Callable, Iterable, Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass, field
from typing import Final

from .tree import Attributes

BLOCK: Final = 128 << 10
_ZEROS: Final = bytes(BLOCK)
_KEPT: Final = ("user.", "system.posix_acl_")

Pace = Callable[[int], None]
"""Is called with the bytes of each step before it is taken. It may wait, or raise to end the copy."""


@dataclass(frozen=True, slots=True)
class File:
    """Anything but a folder."""

    found: os.stat_result
    xattrs: Mapping[str, bytes] = field(default_factory=dict)
    link: str = ""
    blocks: Iterable[bytes] = ()
    """The contents, `BLOCK` bytes apart. A hole is empty."""


@contextmanager
def read(name: str, folder: int) -> Iterator[File]:
    """The blocks are read on demand, within the context. A name that has changed its kind counts as gone."""
    found = os.stat(name, dir_fd=folder, follow_symlinks=False)
    if stat.S_ISDIR(found.st_mode):
        raise OSError(errno.ESTALE, os.strerror(errno.ESTALE), name)
    if not stat.S_ISREG(found.st_mode):
        yield File(found, link=os.readlink(name, dir_fd=folder) if stat.S_ISLNK(found.st_mode) else "")
        return
    handle = os.open(name, os.O_RDONLY | os.O_NOFOLLOW | os.O_NONBLOCK | os.O_CLOEXEC, dir_fd=folder)
    try:
        if not stat.S_ISREG((found := os.fstat(handle)).st_mode):
            raise OSError(errno.ESTALE, os.strerror(errno.ESTALE), name)
        yield File(found, xattrs_of(handle), blocks=_blocks(handle, found.st_size))
    finally:
        os.close(handle)


def _blocks(handle: int, size: int) -> Iterator[bytes]:
    for offset in range(0, size, BLOCK):
        block = os.pread(handle, min(BLOCK, size - offset), offset)
        yield b"" if block == _ZEROS[: len(block)] else block


def xattrs_of(handle: int) -> dict[str, bytes]:
    found = {}
    for name in os.listxattr(handle):
        try:
            if name.startswith(_KEPT):
                found[name] = os.getxattr(handle, name)
        except OSError as error:
            if error.errno != errno.ENODATA:  # it has been removed since, which changes the stamp
                raise
    return found


def write(name: str, folder: int, file: File, pace: Pace) -> None:
    """Creates the name, and syncs a regular file."""
    found = file.found
    if stat.S_ISREG(found.st_mode):
        flags = os.O_WRONLY | os.O_CREAT | os.O_EXCL | os.O_CLOEXEC
        handle = os.open(name, flags, found.st_mode & 0o777, dir_fd=folder)
        try:
            _fill(handle, file, pace)
        finally:
            os.close(handle)
        return
    if stat.S_ISLNK(found.st_mode):
        os.symlink(file.link, name, dir_fd=folder)
    else:
        os.mknod(name, found.st_mode, found.st_rdev, dir_fd=folder)
    os.chown(name, found.st_uid, found.st_gid, dir_fd=folder, follow_symlinks=False)
    if not stat.S_ISLNK(found.st_mode):
        os.chmod(name, stat.S_IMODE(found.st_mode), dir_fd=folder)
    os.utime(name, ns=(found.st_atime_ns, found.st_mtime_ns), dir_fd=folder, follow_symlinks=False)


def _fill(handle: int, file: File, pace: Pace) -> None:
    made, end = os.fstat(handle), 0
    for number, block in enumerate(file.blocks):
        pace(len(block))
        if block and os.pwrite(handle, block, number * BLOCK) < len(block):
            raise OSError(errno.ENOSPC, os.strerror(errno.ENOSPC))
        end = number * BLOCK + len(block) if block else end
    if end != file.found.st_size:
        os.ftruncate(handle, file.found.st_size)
    finish(handle, made, Attributes.of(file.found), file.xattrs)


def finish(handle: int, made: os.stat_result, wanted: Attributes, xattrs: Mapping[str, bytes]) -> None:
    """Gives a file or a folder its attributes, and syncs it.

    A change of the owner clears the set-user-ID bit, and an ACL changes the mode: hence the order.
    """
    if (made.st_uid, made.st_gid) != (wanted.owner, wanted.group):
        os.chown(handle, wanted.owner, wanted.group)
    for name, value in xattrs.items():
        os.setxattr(handle, name, value)
    if made.st_mode != wanted.mode or xattrs:
        os.chmod(handle, stat.S_IMODE(wanted.mode))
    os.utime(handle, ns=(wanted.accessed, wanted.modified))
    os.fsync(handle)
