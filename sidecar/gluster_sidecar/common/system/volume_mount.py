"""A short-lived mount of a GlusterFS volume, for a privileged container."""

from __future__ import annotations

import os
import subprocess
import tempfile
import time
from collections.abc import Iterator, Sequence
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path
from typing import Final

from gluster_sidecar.errors import SidecarError

from . import libc

START_SECONDS: Final = 60.0
STOP_SECONDS: Final = 10.0
_DETACH: Final = 2


class MountError(SidecarError):
    """The text is one line for people."""


@contextmanager
def mounted(server: str, volume: str, flags: Sequence[str] = ()) -> Iterator[Path]:
    """Raises MountError or OSError."""
    with ExitStack() as undo:
        log = Path(undo.enter_context(tempfile.NamedTemporaryFile()).name)
        top = Path(tempfile.mkdtemp())
        undo.callback(top.rmdir)
        options = (f"--log-file={log}", f"--volfile-server={server}", f"--volfile-id={volume}", *flags)
        command = ["glusterfs", "--no-daemon", "--acl", *options, str(top)]
        client = undo.enter_context(
            subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.STDOUT)
        )
        undo.callback(client.terminate)
        undo.callback(_unmount, top, client)
        deadline = time.monotonic() + START_SECONDS
        while not os.path.ismount(top):
            if client.poll() is not None or time.monotonic() > deadline:
                raise MountError(_cause(server, volume, log.read_text(errors="replace")))
            time.sleep(0.1)
        yield top


def unreachable_bricks(top: Path) -> int:
    """Counts those to which the mount has no connection."""
    states = (top / ".meta/graphs/active").glob("*-client-*/private")
    return sum(not _is_connected(state) for state in states)


def _is_connected(state: Path) -> bool:
    """GlusterFS leaves the line out while it closes a file."""
    for _ in range(100):
        if "connected = " in (text := state.read_text()):
            break
        time.sleep(0.01)
    return "connected = 1" in text


def _unmount(top: Path, client: subprocess.Popen[bytes]) -> None:
    with suppress(OSError, subprocess.TimeoutExpired):  # the client may have done it
        libc.call("umount2", os.fsencode(top), _DETACH)
        client.wait(STOP_SECONDS)  # a signal would leave its last files marked as being written


def _cause(server: str, volume: str, log: str) -> str:
    if "failed to fetch volume file" in log:
        return f"{server} has no volume {volume!r}: `gluster volume list` there shows the names"
    if "Final graph" in log:
        return f"no brick of volume {volume!r} answers: start it, and check its hosts' names and `auth.allow`"
    if "/dev/fuse" in log:
        return "this node has no /dev/fuse: load the module fuse"
    return f"{server} does not answer: check its name, that glusterd runs, and that pods reach its port"
