"""Machines that form a GlusterFS pool.

The daemons are configured as shipped. No sidecar resets options, so one run can compare volumes with
different ones.
"""

from __future__ import annotations

import functools
import json
import subprocess
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from pathlib import Path
from typing import Final

from gluster_sidecar.common.system.run_files import START_FILE
from gluster_sidecar.contract.witnesses import is_witness

from bench.machines import CLIENT, IDLE, Machines, wait_for

ROOT: Final = Path(__file__).resolve().parents[1]

AS_A_POD: Final = """
mount --bind {package} usr/lib/python3/dist-packages/gluster_sidecar
mkdir -p run/gluster $(dirname .{start})
echo '{{"uuid": ""}}' > .{start}
export PYTHONDONTWRITEBYTECODE=1 GLUSTER_SIDECAR_NODE_NUMBER={number} GLUSTER_SIDECAR_POD_NAME=bench
export GLUSTER_SIDECAR_ACCESS=open
"""
DAEMON: Final = "python3 -m gluster_sidecar.daemon"


class Pool(Machines):
    @property
    def has_witnesses(self) -> bool:
        """Whether each pair of servers is followed by its witness."""
        return any(map(is_witness, self.servers))

    def start(self) -> None:
        super().start()
        for number in self.servers:
            wait_for(f"glusterd of s{number}", functools.partial(self._answers, number))
        for number in self.servers[1:]:
            self.gluster("peer", "probe", f"s{number}")
        for number in self.servers:
            wait_for(f"the pool as s{number} sees it", functools.partial(self._has_all, number))

    def _checkout(self) -> Path:
        """Returns the sources whose package replaces the image's."""
        return ROOT

    def _boot(self, number: int) -> tuple[str, str]:
        package = self._checkout() / "sidecar/gluster_sidecar"
        lines = AS_A_POD.format(package=package, start=START_FILE, number=number)
        return lines, IDLE if number == CLIENT else DAEMON

    def _answers(self, number: int) -> bool:
        try:
            return "localhost" in self.inside(number, "gluster", "--mode=script", "pool", "list")
        except subprocess.CalledProcessError:
            return False

    def _has_all(self, number: int) -> bool:
        status = self.inside(number, "gluster", "--mode=script", "peer", "status")
        return status.count("Peer in Cluster (Connected)") == len(self.servers) - 1

    def gluster(self, *words: str) -> str:
        return self.inside(self.servers[0], "gluster", "--mode=script", *words)

    def create(self, volume: str, options: Mapping[str, str], sets: int = 2, copies: int = 2) -> None:
        """Starts a new volume with one brick a server. Sets options first, so that all clients get them."""
        width = copies + self.has_witnesses
        assert sets * width <= len(self.servers), "too few servers"
        bricks = [f"s{n}:/data/{volume}" for n in self.servers[: sets * width]]
        kind = ("replica", str(width), *(("arbiter", "1") if self.has_witnesses else ()))
        self.gluster("volume", "create", volume, *kind, *bricks, "force")
        if options:
            self.gluster("volume", "set", volume, *(word for option in options.items() for word in option))
        self.gluster("volume", "start", volume)

    def mount(self, volume: str, point: str, *options: str) -> None:
        """Mounts the volume by hand with a new client, on the client machine."""
        said = "".join(f",{option}" for option in options)
        self.inside(CLIENT, "mkdir", "-p", point)
        self.inside(
            CLIENT, "mount", "-t", "glusterfs", "-o", f"log-level=WARNING{said}", f"s1:/{volume}", point
        )

    @contextmanager
    def mounted(self, volume: str, place: str = "", *options: str) -> Iterator[str]:
        """Like `mount`, for a while. Yields the mount point."""
        point = f"/mnt/{place or volume}"
        self.mount(volume, point, *options)
        try:
            yield point
        finally:
            self.inside(CLIENT, "umount", point)

    def run_script(self, script: Path, *words: str) -> dict[str, float]:
        """Runs a Python script on the client machine and returns its JSON output."""
        found: dict[str, float] = json.loads(
            self.inside(CLIENT, "python3", "-", *words, text=script.read_text())
        )
        return found
