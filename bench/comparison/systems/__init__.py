"""Starts each file system on machines of its own, and mounts it twice through FUSE.

A peer has its default settings, except for the number of copies and what a small cluster needs to start.
"""

from __future__ import annotations

from dataclasses import dataclass, replace
from pathlib import Path
from typing import Final

from bench.comparison.systems.as_driver import claim_point
from bench.machines import CLIENT, Machines, wait_for

OURS: Final = "ours"
RELEASED: Final = "last release"
STOCK: Final = "stock"
MOOSEFS: Final = "MooseFS"
DEFAULT: Final = "default"
"""Ours as users get it: two copies, a witness and TLS."""
MOOSEFS_PAIR: Final = "MooseFS-2"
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

    def of_claim(self, number: int) -> Mounts:
        """Returns the mounts of a further claim of the same clients. The first claim is number 0."""
        return replace(self, here=claim_point(self.here, number), there=claim_point(self.there, number))


def await_mount(machines: Machines, point: str) -> None:
    """Reads the table of mounts, because ceph-fuse refuses processes outside its PID namespace."""
    table = Path(f"/proc/{machines.pid(CLIENT)}/mounts")
    wait_for(f"the mount of {point}", lambda: f" {point} fuse" in table.read_text())


def debian_version(machines: Machines, package: str) -> str:
    """Returns the upstream version of an installed package."""
    return machines.inside(1, "dpkg-query", "--show", "--showformat=${source:Upstream-Version}", package)
