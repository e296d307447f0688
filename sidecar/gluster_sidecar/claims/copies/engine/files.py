"""Reads and writes one file of any kind, with its owner, mode, times, holes, ACL and `user.*` attributes."""

from __future__ import annotations

import errno
import os
import stat
from collections.abc import Callable, Iterable, Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass, field, replace
from typing import Final

from gluster_sidecar.claims.store.tree import Attributes, path_of

BLOCK: Final = 128 << 10
SMALL: Final = 60 << 10
"""Such a file fits into a batch."""
_ZEROS: Final = bytes(BLOCK)
_KEPT: Final = ("user.", "system.posix_acl_")

Pace = Callable[[int], None]
"""Is called with the bytes of each step before it is taken. It may wait, or raise to end the copy."""


@dataclass(frozen=True, slots=True)
class File:
    found: os.stat_result
    xattrs: Mapping[str, bytes] = field(default_factory=dict)
    link: str = ""
    blocks: Iterable[bytes] = ()
    """The contents, `BLOCK` bytes apart. A hole is empty."""
    handle: int | None = None
    """Of a regular file, within `read`."""
    gfid: bytes = b""
    """Of one that was read in a batch."""

    @property
    def is_special(self) -> bool:
        return stat.S_IFMT(self.found.st_mode) not in (stat.S_IFREG, stat.S_IFDIR)

    @property
    def is_complete(self) -> bool:
        """False if its contents are left out."""
        return bool(self.blocks) or not self.found.st_size or not stat.S_ISREG(self.found.st_mode)

    @property
    def contents(self) -> bytes:
        """Of a small file; empty if they are left out."""
        return b"".join(self.blocks).ljust(self.found.st_size, b"\0") if self.blocks else b""


@contextmanager
def opened(name: str, flags: int, folder: int | None = None) -> Iterator[int]:
    handle = os.open(name, flags, dir_fd=folder)
    try:
        yield handle
    finally:
        os.close(handle)


@contextmanager
def read(name: str, folder: int) -> Iterator[File]:
    """The blocks are read on demand, within the context. A name that has changed its kind counts as gone."""
    found = os.stat(name, dir_fd=folder, follow_symlinks=False)
    if stat.S_ISDIR(found.st_mode):
        raise OSError(errno.ESTALE, os.strerror(errno.ESTALE), name)
    if stat.S_ISLNK(found.st_mode):
        yield File(found, link=os.readlink(name, dir_fd=folder))
        return
    kind = stat.S_IFMT(found.st_mode)
    flags = os.O_RDONLY | os.O_NONBLOCK if kind == stat.S_IFREG else os.O_PATH
    with opened(name, flags | os.O_NOFOLLOW, folder) as handle:
        if stat.S_IFMT((found := os.fstat(handle)).st_mode) != kind:
            raise OSError(errno.ESTALE, os.strerror(errno.ESTALE), name)
        if kind == stat.S_IFREG:
            yield File(found, xattrs_of(handle), blocks=_blocks(handle, found.st_size), handle=handle)
        else:
            yield File(found, xattrs_of(path_of(handle)))


def read_small(name: str, folder: int) -> File | None:
    """Leaves out the contents of a large file or a folder. Returns None if there is no such name."""
    try:
        if stat.S_ISDIR((attributes := os.stat(name, dir_fd=folder, follow_symlinks=False)).st_mode):
            return File(attributes)
        with read(name, folder) as file:
            return replace(file, blocks=list(file.blocks) if file.found.st_size <= SMALL else [], handle=None)
    except FileNotFoundError:
        return None


def _blocks(handle: int, size: int) -> Iterator[bytes]:
    for offset in range(0, size, BLOCK):
        block = os.pread(handle, min(BLOCK, size - offset), offset)
        yield b"" if block == _ZEROS[: len(block)] else block


def xattrs_of(handle: int | str) -> dict[str, bytes]:
    found = {}
    for name in os.listxattr(handle):
        try:
            if name.startswith(_KEPT):
                found[name] = os.getxattr(handle, name)
        except OSError as error:
            if error.errno != errno.ENODATA:  # it has been removed since, which changes the stamp
                raise
    return found


def remove_other_xattrs(handle: int | str, wanted: Mapping[str, bytes]) -> None:
    """Such as an ACL that it has inherited."""
    for name in os.listxattr(handle):
        if name.startswith(_KEPT) and name not in wanted:
            os.removexattr(handle, name)


def write(name: str, folder: int, file: File, pace: Pace, *, syncs: bool = True) -> None:
    """Creates anything but a folder."""
    found = file.found
    if stat.S_ISREG(found.st_mode):
        flags = os.O_WRONLY | os.O_CREAT | os.O_EXCL | os.O_CLOEXEC
        handle = os.open(name, flags, found.st_mode & 0o777, dir_fd=folder)
        try:
            _fill(handle, file, pace)
            if syncs:
                os.fsync(handle)
        finally:
            os.close(handle)
        return
    if stat.S_ISLNK(found.st_mode):
        os.symlink(file.link, name, dir_fd=folder)
    else:
        os.mknod(name, found.st_mode, found.st_rdev, dir_fd=folder)
    finish_special(name, folder, file)


def finish_special(name: str, folder: int, file: File) -> None:
    found = file.found
    if stat.S_ISLNK(found.st_mode):
        os.chown(name, found.st_uid, found.st_gid, dir_fd=folder, follow_symlinks=False)
        os.utime(name, ns=(found.st_atime_ns, found.st_mtime_ns), dir_fd=folder, follow_symlinks=False)
        return
    with opened(name, os.O_PATH | os.O_NOFOLLOW, folder) as handle:
        remove_other_xattrs(path := path_of(handle), file.xattrs)
        set_attributes(path, os.fstat(handle), Attributes.of(found), file.xattrs)


def _fill(handle: int, file: File, pace: Pace) -> None:
    made, end = os.fstat(handle), 0
    for number, block in enumerate(file.blocks):
        pace(len(block))
        if block and os.pwrite(handle, block, number * BLOCK) < len(block):
            raise OSError(errno.ENOSPC, os.strerror(errno.ENOSPC))
        end = number * BLOCK + len(block) if block else end
    if end != file.found.st_size:
        os.ftruncate(handle, file.found.st_size)
    remove_other_xattrs(handle, file.xattrs)
    set_attributes(handle, made, Attributes.of(file.found), file.xattrs)


def set_attributes(
    handle: int | str, made: os.stat_result, wanted: Attributes, xattrs: Mapping[str, bytes]
) -> None:
    """A change of the owner clears the set-user-ID bit, and an ACL changes the mode: hence the order."""
    if (made.st_uid, made.st_gid) != (wanted.owner, wanted.group):
        os.chown(handle, wanted.owner, wanted.group)
    for name, value in xattrs.items():
        os.setxattr(handle, name, value)
    if made.st_mode != wanted.mode or xattrs or wanted.mode & (stat.S_ISUID | stat.S_ISGID):
        os.chmod(handle, stat.S_IMODE(wanted.mode))
    os.utime(handle, ns=(wanted.accessed, wanted.modified))
