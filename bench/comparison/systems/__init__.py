"""Starts each file system on machines of its own, and mounts it twice through FUSE.

A peer has its default settings, except for three copies and what a small cluster needs to start.
"""

from __future__ import annotations

from dataclasses import dataclass
from pathlib import Path
from typing import Final

from bench.machines import CLIENT, Machines, wait_for

OURS: Final = "ours"
RELEASED: Final = "last release"
STOCK: Final = "stock"
MOOSEFS: Final = "MooseFS"
THREE: Final = (1, 2, 3)
POINTS: Final = ("/mnt/here", "/mnt/there")


@dataclass(frozen=True)
class Mounts:
    """Two mounts of one file system on the client machine, each with its own client process."""

    machines: Machines
    version: str
    here: str = POINTS[0]
    there: str = POINTS[1]
    clients: tuple[str, ...] = ()
    """Where the driver's clients show the whole volume."""


def await_mount(machines: Machines, point: str) -> None:
    """Reads the table of mounts, because ceph-fuse refuses processes outside its PID namespace."""
    table = Path(f"/proc/{machines.pid(CLIENT)}/mounts")
    wait_for(f"the mount of {point}", lambda: f" {point} fuse" in table.read_text())


def debian_version(machines: Machines, package: str) -> str:
    """Returns the upstream version of an installed package."""
    return machines.inside(1, "dpkg-query", "--show", "--showformat=${source:Upstream-Version}", package)
