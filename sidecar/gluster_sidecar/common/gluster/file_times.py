"""The times that the volume shows for a file, which a brick keeps in an extended attribute."""

from __future__ import annotations

import os
import struct
from typing import Final

XATTR: Final = "trusted.glusterfs.mdata"
_TIMES: Final = struct.Struct(">9xqqqq")


def parse(value: bytes) -> tuple[int, int] | None:
    """Returns the mtime and the ctime, in nanoseconds."""
    if len(value) < _TIMES.size:
        return None
    c_seconds, c_nanoseconds, m_seconds, m_nanoseconds = _TIMES.unpack_from(value)
    return m_seconds * 10**9 + m_nanoseconds, c_seconds * 10**9 + c_nanoseconds


def volume_ctime(path: str) -> float | None:
    """Returns the time of an entry's last change, in seconds since the epoch; None if it has none.

    A change has the same time on every copy. The disk's ctime is by that Kubernetes node's clock, and also
    changes with each mark and heal.
    """
    try:
        times = parse(os.getxattr(path, XATTR, follow_symlinks=False))
    except OSError:
        return None
    return times[1] / 10**9 if times else None
