"""Fault injection: power cuts, pulled cables, lost disks and an unresponsive API server."""

from __future__ import annotations

import os
import signal
from dataclasses import dataclass
from pathlib import Path

from lab.control_plane import API_SERVER
from lab.down import loop_of, loops
from lab.errors import LabError
from lab.file_systems import shut_down
from lab.node import Node
from lab.paths import Paths
from lab.process import Registry, send, state
from lab.waiting import wait_for


def power_off(node: Node, *, soft: bool = False) -> None:
    """Cuts the machine's power. Unsynced writes to cloud disks are lost, unless `soft` is set.

    Raises LabError if the machine is already off.
    """
    if node.init() is None:
        raise LabError(f"{node.name} has no power already")
    cut(node)  # first, so that no write that gets lost is acknowledged
    lost = [] if soft else lose_unsynced(node)
    node.stop()
    # Mounting a disk again before the kernel releases it would reuse the file system that was shut down.
    wait_for(f"the disks of {node.name} are free", lambda: not set(lost) & loops(node.paths).keys(), 20)


def lose_unsynced(node: Node) -> list[str]:
    """Shuts down the file systems of the machine's mounted disks and returns their devices."""
    points = _disk_mounts(node)
    for root in points.values():
        shut_down(root)
    return list(points)


def disk_roots(node: Node) -> list[str]:
    """Returns host paths to the roots of the machine's mounted disks."""
    return list(_disk_mounts(node).values())


def _disk_mounts(node: Node) -> dict[str, str]:
    """Maps the loop device of each of the machine's mounted disks to a host path to one mount point."""
    init = node.init()
    if init is None:
        return {}
    try:
        lines = Path(f"/proc/{init.pid}/mountinfo").read_text().splitlines()
    except OSError:
        return {}
    disks = loops(node.paths)
    mounted = ((line.partition(" - ")[2].split()[1], line.split()[4]) for line in lines)
    return {device: f"/proc/{init.pid}/root{point}" for device, point in mounted if device in disks}


def power_on(node: Node) -> None:
    """Returns at once; the machine is Ready some seconds later. Does nothing if the power is on."""
    node.network.ensure_node(node.number)
    if node.init() is None:
        node.stop()
        node.network.plug(node.number, True)
        node.start()


def cut(node: Node) -> None:
    """Pulls the machine's network cable. Its processes keep running."""
    node.network.plug(node.number, False)


def mend(node: Node) -> None:
    node.network.plug(node.number, True)


@dataclass(frozen=True)
class Program:
    """A control plane program that can be paused: it then keeps its connections but does not respond."""

    registry: Registry
    name: str = API_SERVER

    def pause(self) -> None:
        self._signal(signal.SIGSTOP)

    def resume(self) -> None:
        self._signal(signal.SIGCONT)

    def paused(self) -> bool:
        process = self.registry.get(self.name)
        return process is not None and state(process.pid) == "T"

    def _signal(self, number: signal.Signals) -> None:
        process = self.registry.get(self.name)
        if process is None or not send(process, number):
            raise LabError(f"{self.name} does not run: `make up` starts it")
        wait_for(f"{self.name} follows", lambda: self.paused() == (number == signal.SIGSTOP), 10)


def find_disk(paths: Paths, gluster_node: int) -> Path:
    """Returns the image file of a gluster node's disk. Raises LabError unless there is exactly one."""
    name = f"gluster-persistent-storage-node-{gluster_node}-disk.img"
    claim = f"gluster-{gluster_node}"
    claims = (file for file in paths.disks.glob("*/*/*.claim") if file.read_text() == claim)
    found = sorted([*paths.disks.glob(f"*/*/{name}"), *(file.with_suffix(".img") for file in claims)])
    if len(found) != 1:
        what = " and ".join(map(str, found)) or f"no {name} below {paths.disks}"
        raise LabError(f"gluster node {gluster_node} has not one disk: {what}")
    return found[0]


def holds(node: Node, disk: Path) -> bool:
    """Whether the machine has a file system of that disk mounted."""
    return disk_root(node, disk) is not None


def disk_root(node: Node, disk: Path) -> str | None:
    """Returns a host path to the disk's mount point on the machine, or None if it is not mounted there."""
    return _disk_mounts(node).get(loop_of(node.paths, disk) or "")


def lose_disk(paths: Paths, gluster_node: int, holder: int | None) -> Path:
    """Replaces the disk with a blank one of the same size. Raises LabError while a machine has it mounted.

    `holder` is the number of that machine, or None.
    """
    disk = find_disk(paths, gluster_node)
    if holder is not None:
        raise LabError(
            f"machine {holder} has {disk.name}: add --now to cut its power first, or delete the disk's pod"
        )
    # The kernel frees the loop device shortly after its machine loses power.
    wait_for(f"{disk.name} is free", lambda: loop_of(paths, disk) is None, 10)
    blank = disk.with_suffix(".new")
    with blank.open("wb") as file:
        os.truncate(file.fileno(), disk.stat().st_size)
    blank.replace(disk)
    return disk
