"""A brick that is replaced while it runs and is in sync has no stranded writes."""

from __future__ import annotations

from pathlib import Path

import pytest
from gluster_sidecar.storage_node.daemon.stranded import OWN_NAME

from tests.integration.bare import bare, become_peers, start_volume
from tests.integration.commands import wait_for
from tests.simulation.pool import host

pytestmark = [pytest.mark.lab, pytest.mark.thorough]

STAYS, OLD, NEW = 1, 2, 3


def test_the_mark_that_a_replacement_leaves_on_the_old_brick_is_no_write(tmp_path: Path) -> None:
    """The new node gives the command, so it sets its marks before the old brick ends."""
    with bare(tmp_path, STAYS, OLD, NEW) as pool:
        become_peers(pool, STAYS, OLD)
        become_peers(pool, STAYS, NEW)
        wait_for(
            "all are peers",
            lambda: all(
                pool.gluster(n, "peer", "status").count("Cluster (Connected)") == 2 for n in (STAYS, OLD, NEW)
            ),
        )
        # A heal daemon that has just started could clear the mark before the old brick ends.
        start_volume(pool, STAYS, OLD, options={"cluster.self-heal-daemon": "off"})
        wait_for("the brick has noted its name", (pool.files(OLD) / "data/brick" / OWN_NAME).exists)
        bricks = (f"{host(node)}:/data/brick" for node in (OLD, NEW))
        pool.gluster(NEW, "volume", "replace-brick", "data", *bricks, "commit", "force")
        listing = "python3 -m gluster_sidecar.daemon.stranded /data/brick"
        assert pool.shell(OLD, listing) == ""
        assert pool.shell(OLD, f"rm /data/brick/{OWN_NAME}; {listing}") == "/\n", "the mark is there"
