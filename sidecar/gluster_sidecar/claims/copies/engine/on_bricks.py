"""Lets the bricks copy and compare contents, so that those cross no network. Raises OSError.

bulk.h in sidecar/glusterfs describes the requests. A client or a brick that lacks them declines.
"""

from __future__ import annotations

import errno
import itertools
import os
import re
import secrets
import struct
from typing import Final, NamedTuple

from gluster_sidecar.claims.store.bricks import PREFIX
from gluster_sidecar.claims.store.tree import path_of

from .files import Pace, opened

DIGEST_BYTES: Final = 64 << 20
"""Of one request."""
NAMES_TRIED: Final = 200
_MOST_NAME_BYTES: Final = 255 - len(f"{PREFIX}place/")
_OUTCOME: Final = struct.Struct(">QQ")


class Outcome(NamedTuple):
    digest: int
    bytes_read: int
    """By a brick, from its disk."""


def _ask(handle: int, command: str) -> bytes | None:
    try:
        return os.getxattr(handle, PREFIX + command)
    except OSError as error:
        if error.errno != errno.EOPNOTSUPP:
            raise
        return None


def _outcome(handle: int, command: str) -> Outcome | None:
    return Outcome(*_OUTCOME.unpack(reply)) if (reply := _ask(handle, command)) else None


def gfid_of(handle: int) -> str:
    return os.getxattr(handle, "glusterfs.gfid.string").rstrip(b"\0").decode()


def copy(source_gfid: str, target: int, start: int, end: int) -> Outcome | None:
    """Returns None if they decline: the range must then be written. The target is at least that long."""
    return _outcome(target, f"copy/{source_gfid}/{start}/{end - start}")


def are_equal(one: int, other: int, size: int, pace: Pace) -> bool:
    """Compares the checksum of each block of two files. The bricks read only the blocks that have none yet.
    Returns False if they decline."""
    for start in range(0, size, DIGEST_BYTES):
        command = f"digest/{start}/{min(DIGEST_BYTES, size - start)}"
        if not (ours := _outcome(one, command)) or not (theirs := _outcome(other, command)):
            return False
        pace(ours.bytes_read + theirs.bytes_read)
        if ours.digest != theirs.digest:
            return False
    return True


def name_beside(name: str, source: int, target: int) -> str:
    """Returns a name with which a new file of the target folder lies on the replica set of the source's file
    `name`. That is `name` itself if it does so, or if none does."""
    where = os.getxattr(f"{path_of(source)}/{name}", "trusted.glusterfs.pathinfo", follow_symlinks=False)
    if not (wanted := re.search(rb"<REPLICATE:([^>]+)>", where)):
        return name
    others = (secrets.token_hex(16) for _ in range(NAMES_TRIED))
    with opened(path_of(target), os.O_RDONLY) as folder:
        for candidate in itertools.chain([name] if len(os.fsencode(name)) < _MOST_NAME_BYTES else [], others):
            if (place := _ask(folder, f"place/{candidate}")) == wanted[1]:
                return candidate
            if not place:
                break
    return name
