"""Removes the driver's files from the node, when its last pod there ends with nothing mounted.

A restart loses nothing by that: both pods create their sockets when they start, and a missing record is an
empty one. So neither has to tell a restart from a destroy (invariant `guest-on-machines`).
"""

from __future__ import annotations

import contextlib
import socket
import time
from pathlib import Path
from typing import Final

from . import rpc
from .target_store import Record

RECORD: Final = "published.json"
CSI_SOCKET: Final = "csi.sock"
KEEPER_SOCKET: Final = "keeper.sock"
HOLDER_WAITS: Final = 10.0
PLUGIN_WAITS: Final = 3.0
"""The seconds that each pod waits for the other. A destroy ends both, but a busy kubelet seconds apart. The
holder waits longer, because only it can remove the folders."""
LOOK_SECONDS: Final = 0.1


def after_holder(folder: Path) -> None:
    """Call it when the holder's socket is closed. Only the holder sees the folder's parent."""
    if not _empty(folder, other=CSI_SOCKET, seconds=HOLDER_WAITS):
        return
    # The kubelet creates these for each volume. It never removes them for a driver that does not stage.
    staging = folder.parent / "kubernetes.io/csi" / folder.name
    for empty in (*staging.glob("*/globalmount"), *staging.glob("*"), staging, folder):
        with contextlib.suppress(OSError):
            empty.rmdir()


def after_plugin(folder: Path, registration: Path) -> None:
    """Call it when the plugin's sockets are closed."""
    registration.unlink(missing_ok=True)
    for name in (CSI_SOCKET, KEEPER_SOCKET):
        (folder / name).unlink(missing_ok=True)
    _empty(folder, other=rpc.SOCKET, seconds=PLUGIN_WAITS)


def _empty(folder: Path, other: str, seconds: float) -> bool:
    """Deletes the files once the pod at the socket `other` has ended. Returns False if they are needed."""
    end = time.monotonic() + seconds
    while _is_unused(folder):
        if not _answers(folder / other):
            for name in (rpc.SOCKET, CSI_SOCKET, KEEPER_SOCKET, RECORD):
                (folder / name).unlink(missing_ok=True)
            return True
        if time.monotonic() > end:
            break
        time.sleep(LOOK_SECONDS)
    return False


def _is_unused(folder: Path) -> bool:
    record = Record(folder / RECORD)
    return not record.all() and not record.aside()


def _answers(path: Path) -> bool:
    with socket.socket(socket.AF_UNIX) as line:
        line.settimeout(LOOK_SECONDS)
        try:
            line.connect(str(path))
        except (FileNotFoundError, ConnectionRefusedError):
            return False
        except OSError:  # busy
            return True
    return True
