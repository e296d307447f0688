"""Reads and creates many small files with one call. bulk.h in sidecar/glusterfs has the format."""

from __future__ import annotations

import contextlib
import logging
import os
import stat
import struct
import time
import uuid
from collections.abc import Iterable, Iterator, Mapping
from typing import Final

from gluster_sidecar.claims.store.bricks import PREFIX
from gluster_sidecar.claims.store.tree import path_of

from .files import File

log = logging.getLogger(__name__)

SHARED: Final = "trusted.glusterfs.shared"
"""A file with only this attribute is not created, but gets another name."""
MOST_BYTES: Final = 1 << 16
MOST_FILES: Final = 128
MOST_LOOKUPS: Final = 15
"""The reply has room for so many files of 4 KiB. The others would be read in vain."""
_MOST_NAME_BYTES: Final = 255
_HEAD: Final = struct.Struct(">8sQIIIQ qIqIqI III")
_LENGTH: Final = struct.Struct(">I")
_SECOND: Final = 10**9


def read(folder: int, names: Iterable[str], command: str = "read") -> dict[str, File | None]:
    """Returns those that it can tell, with None for a missing one. Only small regular files are complete."""
    left, files, most = list(names), dict[str, File | None](), MOST_LOOKUPS
    while left:
        asked = left[:most]
        while len(os.fsencode(request := "/".join([PREFIX + command, *asked]))) > _MOST_NAME_BYTES:
            asked.pop()
        reply = dict(_decoded(os.getxattr(path_of(folder), request))) if asked else {}
        files |= reply
        left = [name for name in left if name not in reply] if reply else left[len(asked) or 1 :]
        most = min(MOST_LOOKUPS, 2 * len(reply) or 1)
    return files


def _decoded(reply: bytes) -> Iterator[tuple[str, File | None]]:
    at = 0
    while at < len(reply):
        gfid = reply[at : at + 16]
        _, inode, mode, owner, group, size, *times, name_length, xattrs_length, length = _HEAD.unpack_from(
            reply, at
        )
        at += _HEAD.size + name_length
        name, xattrs, end = os.fsdecode(reply[at - name_length : at - 1]), {}, at + xattrs_length
        while at < end:
            key = reply[at : reply.index(0, at)]
            start = at + len(key) + 1 + _LENGTH.size
            at = start + _LENGTH.unpack_from(reply, start - _LENGTH.size)[0]
            xattrs[os.fsdecode(key)] = reply[start:at]
        exact = {
            f"st_{which}time_ns": times[2 * n] * _SECOND + times[2 * n + 1] for n, which in enumerate("amc")
        }
        attributes = os.stat_result((mode, inode, 0, 1, owner, group, size, *times[::2]), exact)
        blocks = [reply[at : at + length]] if length else []
        yield name, File(attributes, xattrs, blocks=blocks, gfid=gfid) if mode else None
        at += length


def batches(files: Mapping[str, File]) -> Iterator[tuple[dict[str, int], bytes]]:
    """Yields the inode numbers that the files will have, and their records. Leaves out what needs more."""
    inodes, records = dict[str, int](), b""
    prefix = os.urandom(2)  # of the GFIDs: a brick then keeps their handles in one folder
    for name, file in files.items():
        # The sticky bit marks a file that moves.
        if not stat.S_ISREG(file.found.st_mode) or file.found.st_mode & stat.S_ISVTX:
            continue
        inode, record = _encoded(
            name, file, file.gfid if SHARED in file.xattrs else prefix + uuid.uuid4().bytes[2:]
        )
        if len(record) > MOST_BYTES:
            continue
        if len(records) + len(record) > MOST_BYTES or len(inodes) == MOST_FILES:
            yield inodes, records
            inodes, records = {}, b""
        inodes[name] = inode
        records += record
    if inodes:
        yield inodes, records


def _encoded(name: str, file: File, gfid: bytes) -> tuple[int, bytes]:
    inode, source = int.from_bytes(gfid[8:]), file.found
    xattrs = (
        os.fsencode(key) + b"\0" + _LENGTH.pack(len(value)) + value for key, value in file.xattrs.items()
    )
    contents = file.contents
    parts = (os.fsencode(name) + b"\0", b"".join(xattrs), contents)
    times = (source.st_atime_ns, source.st_mtime_ns, time.time_ns())
    head = _HEAD.pack(
        *(gfid[:8], inode, source.st_mode, source.st_uid, source.st_gid, len(contents)),
        *(part for instant in times for part in divmod(instant, _SECOND)),
        *map(len, parts),
    )
    return inode, b"".join((head, *parts))


def create(folder: int, names: Iterable[str], records: bytes) -> bool:
    """Syncs nothing. Returns False if it has failed, and none of the names exists."""
    try:
        os.setxattr(path_of(folder), f"{PREFIX}create/", records)
    except OSError as error:
        log.warning("a batch of files has failed, so they are written one by one: %s", error)
        for name in names:
            with contextlib.suppress(FileNotFoundError):
                os.unlink(name, dir_fd=folder)
        return False
    return True
