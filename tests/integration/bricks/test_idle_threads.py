"""A brick whose heal waits for the disk leaves the processor to others.

The test fails without patches/io-threads-busy-wait.patch.
"""

from __future__ import annotations

from pathlib import Path

import pytest
from gluster_sidecar.contract.volume_options import COMMON

from tests.integration.bare import await_bricks, bare, become_peers, slow_disk, start_volume, workers
from tests.integration.commands import wait_for
from tests.simulation.pool import host

pytestmark = [pytest.mark.lab, pytest.mark.thorough]

SLOW_DISK = {**slow_disk("mkdir", 1800), "cluster.self-heal-daemon": "off"}
"""A `mkdir` takes half an hour."""
HEALER = "--client-pid=-6"
"""The heal daemon's number. A brick runs one request of such clients at a time."""


def test_idle_threads_sleep_while_requests_of_a_heal_wait(tmp_path: Path) -> None:
    with bare(tmp_path, 1, 2) as pool:
        become_peers(pool, 1, 2)
        start_volume(pool, 1, 2, options={**COMMON, **SLOW_DISK})
        pool.shell(1, f"mkdir -p /m /heal && mount -t glusterfs {host(1)}:/data /m")
        await_bricks(pool, 1, 2)
        pool.shell(1, f"glusterfs -s {host(1)} --volfile-id data {HEALER} /heal")
        pool.shell(1, "mkdir /heal/folder > /dev/null 2>&1 &")
        wait_for(
            "a thread waits for the disk", lambda: any("nanosleep" in one for one in workers(pool, "wchan"))
        )
        pool.shell(1, "stat -f /heal > /dev/null 2>&1 &")
        wait_for(
            "a second request is sent",
            lambda: "request_wait" in pool.shell(1, "cat /proc/$(pgrep -x stat)/wchan || true"),
        )
        pool.shell(1, "echo served > /m/file")
        wait_for("all threads sleep", lambda: all(") S " in one for one in workers(pool, "stat")))
