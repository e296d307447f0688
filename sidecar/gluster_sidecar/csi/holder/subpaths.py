"""Keeps the files that pods have mounted by `subPath`, and reports the files and folders that are gone.

On a local disk, a mount keeps its file after the last name is removed. The bricks keep only a file that is
open, so the holder keeps each such file open for as long as the kubelet has it mounted.

The descriptor waits in a socket, from which it is never received. As one of the holder's own, it would make
each `exec` and the exit wait for a client's answer, even while no client runs.
"""

from __future__ import annotations

import json
import logging
import re
import select
import socket
import sys
import threading
import time
from collections.abc import Callable, Sequence
from contextlib import ExitStack
from dataclasses import dataclass
from pathlib import Path
from typing import Final

from gluster_sidecar.common.system import filesystem, mount_table, processes

from . import mounts, subpath_probe
from .subpath_probe import GONE, UNKNOWN

log = logging.getLogger(__name__)

CHECK_SECONDS: Final = 10.0
"""The interval of the checks for subPaths that are gone. A new one is pinned at once."""
PROBE_SECONDS: Final = 30.0
AT_ONCE: Final = 50
"""The maximum number of mounts per process. Each takes two descriptors."""


@dataclass(frozen=True, slots=True)
class SubPath:
    """The kubelet's mount of a subPath, which it passes to the container."""

    point: str
    device: str
    root: str
    """Its path in the volume."""
    target: str
    """Where the pod's volume is published."""
    container: str


def in_table(mountinfo: str, folder: str) -> set[SubPath]:
    """Returns the subPaths of GlusterFS volumes below the kubelet's folder."""
    pattern = re.compile(rf"({re.escape(folder.rstrip('/'))}/pods/[^/]+)/volume-subpaths/([^/]+)/([^/]+)/\d+")
    subpaths = set[SubPath]()
    for mount in mount_table.parse(mountinfo):
        if mount.kind == mounts.FUSE and (match := pattern.fullmatch(mount.point)):
            pod, volume, container = match.groups()
            target = f"{pod}/volumes/kubernetes.io~csi/{volume}/mount"
            subpaths.add(SubPath(mount.point, mount.device, mount.root, target, container))
    return subpaths


class SubPaths:
    """One thread calls `run`, also in a holder that has yet to take over: so a hand-over closes no file.
    `on_gone` is called at each check for as long as the mount stays. `place` is a folder for lock files."""

    def __init__(self, folder: str, place: Path, on_gone: Callable[[SubPath], None]) -> None:
        self._folder, self._place, self._on_gone = folder, place, on_gone
        self._inodes: dict[str, int] = {}
        self._pins: dict[str, socket.socket] = {}
        """By mount point, the socket that has the descriptor of that inode."""
        self._suspects = set[SubPath]()

    def run(self, stop: threading.Event) -> None:
        due = 0.0
        with open("/proc/self/mountinfo", errors="surrogateescape", newline="\n") as table:
            changes = select.poll()
            changes.register(table, select.POLLPRI)
            while not stop.is_set():
                table.seek(0)
                current = in_table(table.read(), self._folder)
                for point in self._inodes.keys() - {subpath.point for subpath in current}:
                    self._release(point)
                if time.monotonic() < due:
                    self._probe(current)  # a mount of the name's next file looks the same in the table
                else:
                    self._check(current)
                    due = time.monotonic() + CHECK_SECONDS
                changes.poll(1000 * max(0.0, due - time.monotonic()))

    def _check(self, subpaths: set[SubPath]) -> None:
        """A report costs a pod, so it takes two checks: a file that moves to another set can fail one."""
        suspects, self._suspects = self._suspects, set()
        # Each client's report goes out before the next can hang: a late one would hit a restarted container.
        for device in {subpath.device for subpath in subpaths}:
            gone = self._probe({subpath for subpath in subpaths if subpath.device == device})
            self._suspects |= gone
            for subpath in gone & suspects:
                self._on_gone(subpath)

    def _probe(self, subpaths: set[SubPath]) -> set[SubPath]:
        """Pins the files among them, and returns those that are gone."""
        gone = set[SubPath]()
        for device in {subpath.device for subpath in subpaths}:
            of_client = [subpath for subpath in subpaths if subpath.device == device]
            try:
                with filesystem.turn(self._place / f"subpaths-{device}.turn", 0) as turn:
                    for first in range(0, len(of_client), AT_ONCE):
                        gone |= self._probe_batch(of_client[first : first + AT_ONCE], turn)
            except (filesystem.FileSystemError, processes.NoAnswer, OSError) as error:
                log.warning("cannot check the subPaths of device %s: %s", device, error)
        return gone

    def _probe_batch(self, subpaths: Sequence[SubPath], turn: int) -> set[SubPath]:
        with ExitStack() as opened:
            pairs = [[opened.enter_context(end) for end in socket.socketpair()] for _ in subpaths]
            senders = [sender.fileno() for sender, _ in pairs]
            requests = [
                (subpath.point, self._inodes.get(subpath.point, UNKNOWN), sender)
                for subpath, sender in zip(subpaths, senders, strict=True)
            ]
            command = [sys.executable, "-m", subpath_probe.__name__, json.dumps(requests)]
            answer = processes.run(command, PROBE_SECONDS, holds=[turn, *senders])
            if answer.status != 0:
                raise filesystem.FileSystemError(answer.errors.strip()[-1000:])
            inodes: list[int] = json.loads(answer.output)
            for subpath, inode, (_, receiver) in zip(subpaths, inodes, pairs, strict=True):
                if inode not in (GONE, UNKNOWN, self._inodes.get(subpath.point)):
                    self._release(subpath.point)
                    if _has_message(receiver):
                        self._pins[subpath.point], self._inodes[subpath.point] = receiver.dup(), inode
        return {subpath for subpath, inode in zip(subpaths, inodes, strict=True) if inode == GONE}

    def _release(self, point: str) -> None:
        if self._inodes.pop(point, None) is not None:
            self._pins.pop(point).close()


def _has_message(receiver: socket.socket) -> bool:
    poller = select.poll()
    poller.register(receiver, select.POLLIN)
    return bool(poller.poll(0))
