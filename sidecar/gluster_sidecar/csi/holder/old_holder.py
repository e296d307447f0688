"""Takes the place of a holder before 0.3.0. It cannot hand its mounts over, so it must have none."""

from __future__ import annotations

import contextlib
import os
import socket
import struct
import time
from pathlib import Path
from typing import Final

from gluster_sidecar.common.system.process_stat import ProcessStat
from gluster_sidecar.csi.leftovers import RECORD
from gluster_sidecar.csi.target_store import Record

IN_USE: Final = (
    "the old client cannot hand its mounts over, and is replaced once no pod there uses the volume:"
    " drain the node, or see docs/how-to/upgrade.md"
)
SETTLE_SECONDS: Final = 4.0
"""A publish that the old holder has accepted has started its client by then."""
_CREDENTIALS: Final = struct.Struct("3i")


def displace(path: Path) -> bool:
    """Removes the holder's socket if it is unused, and returns whether it did. Raises OSError."""
    if _is_in_use(path):
        return False
    hidden = path.rename(_hidden(path))
    time.sleep(SETTLE_SECONDS)
    if _is_in_use(hidden):
        restore(path)
        return False
    hidden.unlink()
    return True


def restore(path: Path) -> None:
    """Undoes a `displace` that has not finished."""
    with contextlib.suppress(FileNotFoundError):
        _hidden(path).rename(path)


def _hidden(path: Path) -> Path:
    return path.with_suffix(".old")


def _is_in_use(path: Path) -> bool:
    record = Record(path.with_name(RECORD))
    if record.all() or record.aside():
        return True
    with socket.socket(socket.AF_UNIX) as connection:
        try:
            connection.connect(str(path))
        except ConnectionRefusedError:  # it has ended
            return False
        peer = connection.getsockopt(socket.SOL_SOCKET, socket.SO_PEERCRED, _CREDENTIALS.size)
    return _has_child(_CREDENTIALS.unpack(peer)[0])


def _has_child(parent: int) -> bool:
    for pid in filter(str.isdecimal, os.listdir("/proc")):
        with contextlib.suppress(OSError):  # it has ended
            process = ProcessStat(int(pid))
            if process.parent == parent and process.state != "Z":
                return True
    return False
