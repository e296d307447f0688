"""Two requests that create the GFID handle of one folder both succeed.

The test fails without patches/posix-raced-handles.patch. A `mkdir` that loses this race fails on one
copy. A test cannot hold a `mkdir` at that point, but it can hold two lookups.
"""

from __future__ import annotations

import os
import subprocess
from pathlib import Path
from uuid import uuid4

import pytest

from tests.integration.bare import await_bricks, bare, become_peers, start_volume, workers
from tests.integration.commands import wait_for
from tests.integration.pool import Pool
from tests.simulation.pool import host

pytestmark = [pytest.mark.lab, pytest.mark.thorough]

NODES = (1, 2)


def frozen_workers(pool: Pool) -> int:
    """Counts the worker threads of the first brick that wait until its file system is thawed."""
    return sum("rwsem" in one for one in workers(pool, "wchan"))


def test_the_second_request_accepts_the_handle_of_the_first(tmp_path: Path) -> None:
    gfid = uuid4()
    with bare(tmp_path, *NODES) as pool:
        become_peers(pool, *NODES)
        start_volume(pool, *NODES)
        for node in NODES:
            pool.shell(node, f"mkdir -p /m && mount -t glusterfs {host(1)}:/data /m && ls /m")
            await_bricks(pool, node, len(NODES))
        for node in NODES:  # as a `mkdir` leaves the brick just before it creates the handle
            brick = pool.files(node) / "data/brick"
            (brick / "folder").mkdir()
            os.setxattr(brick / "folder", "trusted.gfid", gfid.bytes)
            (brick / ".glusterfs" / gfid.hex[:2] / gfid.hex[2:4]).mkdir(exist_ok=True)
        pool.shell(1, "fsfreeze --freeze /data")
        lookups = [subprocess.Popen(["nsenter", *pool.into(n), "test", "-d", "/m/folder"]) for n in NODES]
        try:
            wait_for("both lookups wait to create the handle", lambda: frozen_workers(pool) >= len(NODES))
        finally:
            pool.shell(1, "fsfreeze --unfreeze /data")
        assert [lookup.wait() for lookup in lookups] == [0, 0]
        assert "[File exists]" not in pool.shell(1, "cat /var/log/glusterfs/bricks/*.log")
