"""MooseFS with a chunk server for each copy, and one master, whose metadata has no second copy."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from typing import Final

from bench.comparison.systems import POINTS, Mounts, debian_version
from bench.machines import CLIENT, Machines
from lab import peers

MASTER: Final = """
mkdir /data/master
printf 'MFSM NEW' > /data/master/metadata.mfs
chown -R mfs: /data/master
echo 'DATA_PATH = /data/master' > /etc/mfs/mfsmaster.cfg
echo '* / rw,alldirs,admin,maproot=0:0' > /etc/mfs/mfsexports.cfg
mfsmaster start
"""
CHUNK_SERVER: Final = """
mkdir /data/chunks
chown mfs: /data/chunks
echo /data/chunks > /etc/mfs/mfshdd.cfg
echo 'MASTER_HOST = s1' > /etc/mfs/mfschunkserver.cfg
mfschunkserver start
"""


@contextmanager
def mounted(copies: int = 3) -> Iterator[Mounts]:
    with Machines.running(peers.moosefs(), tuple(range(1, copies + 1))) as machines:
        machines.inside(1, "sh", "-ec", MASTER)
        for number in machines.servers:
            machines.inside(number, "sh", "-ec", CHUNK_SERVER)
        machines.inside(CLIENT, "mkdir", *POINTS)
        for point in POINTS:
            machines.inside(CLIENT, "mfsmount", "-H", "s1", point)
        machines.inside(CLIENT, "mfssetsclass", f"{copies}CP", POINTS[0])
        yield Mounts(machines, debian_version(machines, "moosefs-master"))
