"""glusterd leaves the file of a peer alone that has not changed: glusterd-unchanged-peers.patch."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.integration.bare import bare, become_peers
from tests.integration.pool import wait_for
from tests.simulation.pool import host

pytestmark = [pytest.mark.lab]


def test_a_peer_that_joins_costs_no_write_for_the_others(tmp_path: Path) -> None:
    with bare(tmp_path, 1, 2, 3) as pool:
        become_peers(pool, 1, 2)
        (file,) = (pool.files(1) / "data/glusterd/peers").glob("????????-*-????????????")
        wait_for("node 1 has stored node 2", lambda: "state=3" in file.read_text())
        before = file.stat().st_mtime_ns
        pool.gluster(1, "peer", "probe", host(3))
        wait_for(
            "all know all",
            lambda: all(
                pool.gluster(n, "peer", "status").count("in Cluster (Connected)") == 2 for n in (1, 2, 3)
            ),
        )
        assert file.stat().st_mtime_ns == before
