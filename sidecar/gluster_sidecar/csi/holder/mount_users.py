"""Tells whether containers still have this holder's mounts.

The record cannot: when a node shuts down, the kubelet or the plugin ends first, and nothing is
unpublished.
"""

from __future__ import annotations

import contextlib
import os
import re
from collections.abc import Iterator
from pathlib import Path
from typing import Final

from gluster_sidecar.common.system.mount_table import Mount, parse
from gluster_sidecar.contract import CLIENT_FOLDER

from .mounts import FUSE

_OF_KUBELET: Final = re.compile(r"/pods/[^/]+/(volumes|volume-subpaths)/")
"""The node's own processes have these mounts, and so has each pod that sees the node's files."""


def any_running() -> bool:
    """Needs the node's PID namespace. It never accesses a mount, which may hang."""
    devices = {mount.device for mount in _mounts_of("self") if _is_of_holder(mount)}
    return any(
        mount.device in devices and not _is_of_holder(mount) and not _OF_KUBELET.search(mount.point)
        for mount in _mounts_of_all_processes()
    )


def _is_of_holder(mount: Mount) -> bool:
    return f"{CLIENT_FOLDER}/" in mount.point


def _mounts_of_all_processes() -> Iterator[Mount]:
    views = set[tuple[str, str]]()
    for pid in filter(str.isdecimal, os.listdir("/proc")):
        with contextlib.suppress(OSError):  # it has ended
            view = os.readlink(f"/proc/{pid}/ns/mnt"), os.readlink(f"/proc/{pid}/root")
            if view not in views:
                yield from _mounts_of(pid)
                views.add(view)


def _mounts_of(pid: str) -> list[Mount]:
    # Other programs' mounts can have any bytes in their paths, also such that Python takes for spaces.
    lines = Path(f"/proc/{pid}/mountinfo").read_bytes().split(b"\n")
    ours = (line for line in lines if f" - {FUSE} ".encode() in line)
    return parse("\n".join(re.sub(rb"[^ -~]", b"?", line).decode() for line in ours))
