"""A power cut loses unsynced data on a real file system. These tests need no cluster."""

from __future__ import annotations

import shutil
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import cast

import pytest

from lab import faults
from lab.down import loops
from lab.node import Node
from lab.paths import Paths
from lab.process import Process, look
from lab.run import run
from lab.standins.pd_csi import filesystem, mounts
from lab.standins.pd_csi.loops import pull
from lab.waiting import wait_for

pytestmark = [pytest.mark.lab, pytest.mark.thorough]

MOUNTED = (
    "mount --make-rprivate / && mkdir -p {point} && mount -o loop {disk} {point} && echo && exec sleep 600"
)


@dataclass
class Machine:
    """The minimal node that `faults` needs: a process with its own mounts."""

    paths: Paths
    pid: int

    def init(self) -> Process | None:
        return look(self.pid)


@contextmanager
def machine(paths: Paths, disk: Path, point: Path) -> Iterator[tuple[Node, Path]]:
    """Yields a machine with the disk mounted, and a host path to the mount. Powers it off afterwards."""
    script = MOUNTED.format(disk=disk, point=point)
    process = subprocess.Popen(["unshare", "--mount", "sh", "-ec", script], stdout=subprocess.PIPE)
    try:
        assert process.stdout
        assert process.stdout.readline() == b"\n", "it is mounted"
        yield cast(Node, Machine(paths, process.pid)), Path(f"/proc/{process.pid}/root{point}")
    finally:
        process.kill()
        process.communicate()
        wait_for("the disk is free", lambda: not loops(paths), 120)


@pytest.mark.parametrize("kind", ["ext4", "xfs"])
def test_a_power_cut_loses_unsynced_writes(tmp_path: Path, kind: str) -> None:
    paths = Paths.of(tmp_path / "state")
    disk = paths.disks / "project/zone/one.img"
    disk.parent.mkdir(parents=True)
    run(["truncate", "--size=400M", str(disk)])
    run([f"mkfs.{kind}", "-q", str(disk)])
    with machine(paths, disk, tmp_path / "point") as (node, root):
        (root / "kept").write_text("synced")
        run(["sync", "--file-system", str(root)])
        (root / "lost").write_text("not synced")
        (root / "kept").rename(root / "renamed")
        assert faults.holds(node, disk)
        assert faults.lose_unsynced(node) == [*loops(paths)]
    with machine(paths, disk, tmp_path / "point") as (_, root):
        assert {path.name for path in root.iterdir()} - {"lost+found"} == {"kept"}
        assert (root / "kept").read_text() == "synced"


@pytest.mark.parametrize("kind", ["ext4", "xfs"])
def test_a_disk_that_is_pulled_from_a_running_machine_mounts_elsewhere(tmp_path: Path, kind: str) -> None:
    paths, point = Paths.of(tmp_path / "state"), tmp_path / "point"
    disk = paths.disks / "project/zone/one.img"
    disk.parent.mkdir(parents=True)
    run(["truncate", "--size=400M", str(disk)])
    filesystem.ensure(disk, kind, read_only=False)
    with machine(paths, disk, point) as (node, root):
        (root / "kept").write_text("synced")
        run(["sync", "--file-system", str(root)])
        faults.lose_unsynced(node)  # as a pull does through the first of several mounts
        pull(disk)
        filesystem.mount(disk, str(point), kind, [])
        try:
            assert (point / "kept").read_text() == "synced"
            if kind == "xfs":  # resize2fs needs a capability that a host may lack
                for megabytes in (400, 800):
                    run(["truncate", f"--size={megabytes}M", str(disk)])
                    filesystem.grow(mounts.at(str(point)))
                assert shutil.disk_usage(point).total > 600 << 20
        finally:
            mounts.unmount(str(point))
