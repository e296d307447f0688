"""The times that the volume shows for a file, which a brick keeps in an extended attribute."""

from __future__ import annotations

import os
import struct
from typing import Final

XATTR: Final = "trusted.glusterfs.mdata"
_CTIME: Final = struct.Struct(">9xqq")


def volume_ctime(path: str) -> float | None:
    """Returns the time of an entry's last change, in seconds since the epoch; None if it has none.

    A change has the same time on every copy. The disk's ctime is by that Kubernetes node's clock, and also
    changes with each mark and heal.
    """
    try:
        seconds, nanoseconds = _CTIME.unpack_from(os.getxattr(path, XATTR, follow_symlinks=False))
    except (OSError, struct.error):
        return None
    return float(seconds + nanoseconds / 1e9)
