"""CephFS with three OSDs, which hold three copies of data and metadata, one monitor and one metadata server.

There is no manager, because files do not need it and it uses CPU at rest.
"""

from __future__ import annotations

import json
import uuid
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Final

from bench.comparison.systems import POINTS, THREE, Mounts, await_mount, debian_version
from bench.machines import CLIENT, Machines, address, wait_for
from lab import peers

CONFIGURATION: Final = """
[global]
fsid = {fsid}
mon host = v2:{monitor}:3300
auth cluster required = none
auth service required = none
auth client required = none
mon data = /data/monitor
mds data = /data/metadata
osd pool default pg autoscale mode = off
osd data = /data/osd
bluestore block size = 5G
"""
PLACEMENT_GROUPS: Final = "32"
"""What a manager would give each pool. Without one, a pool would keep a single group."""
MONITOR: Final = """
mkdir -p /data/monitor /data/metadata
monmaptool --create --fsid {fsid} --addv a '[v2:{monitor}:3300]' /tmp/map
ceph-mon --mkfs --id a --monmap /tmp/map
ceph-mon --id a
"""
OSD: Final = """
mkdir /data/osd
ceph-osd --id {id} --mkfs --osd-uuid {uuid}
ceph-osd --id {id} --crush-location 'root=default host=s{number}'
"""


@contextmanager
def mounted() -> Iterator[Mounts]:
    with Machines.running(peers.ceph(), THREE) as machines:
        names = {"fsid": uuid.uuid4(), "monitor": address(1)}
        for number in (*THREE, CLIENT):
            machines.inside(number, "mkdir", "-p", "/etc/ceph", "/run/ceph")
            configuration = Path(machines.seen_from_here("/etc/ceph/ceph.conf", number))
            configuration.write_text(CONFIGURATION.format(**names))
        machines.inside(1, "sh", "-ec", MONITOR.format(**names))
        _start_disks(machines)
        machines.spawn(1, "ceph-mds", "--foreground", "--id", "a")
        for pool in ("metadata", "data"):
            _ceph(machines, "osd", "pool", "create", pool, PLACEMENT_GROUPS, "--size", "3")
        _ceph(machines, "fs", "new", "files", "metadata", "data")
        wait_for("Ceph's metadata server", lambda: "up:active" in _ceph(machines, "mds", "stat"))
        machines.inside(CLIENT, "mkdir", *POINTS)
        for point in POINTS:
            machines.spawn(CLIENT, "ceph-fuse", "-f", point)
            await_mount(machines, point)
        yield Mounts(machines, debian_version(machines, "ceph-fuse"))


def _start_disks(machines: Machines) -> None:
    for number in THREE:
        disk = str(uuid.uuid4())
        given = _ceph(machines, "osd", "new", disk).strip()
        machines.spawn(number, "sh", "-ec", OSD.format(id=given, uuid=disk, number=number))

    def all_up() -> bool:
        return bool(json.loads(_ceph(machines, "osd", "stat", "--format=json"))["num_up_osds"] == len(THREE))

    wait_for("Ceph's OSDs", all_up)


def _ceph(machines: Machines, *words: str) -> str:
    return machines.inside(1, "ceph", "--connect-timeout=60", *words)
