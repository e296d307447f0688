"""A write that a client's death has left on only one copy is shown and healed."""

import os

import pytest
from gluster_sidecar.common.gluster.gfid import gfid_at
from gluster_sidecar.common.gluster.pending_index import DIRTY, DIRTY_INDEX
from gluster_sidecar.storage_node.daemon.blame import COUNTERS

from tests.integration.command import kubectl_gluster
from tests.integration.commands import wait_for
from tests.integration.observations import all_well, await_no_marks, fill
from tests.integration.pool import running
from tests.integration.power_cuts.roles import COPIES, SET

pytestmark = [pytest.mark.lab, pytest.mark.thorough]


def test_it_needs_no_periodic_sweep(tmp_path):
    """The test makes that state by hand: each copy is dirty, and none blames another."""
    with running(tmp_path, *SET) as pool:
        pool.want(*SET, grace=3600)
        pool.settled(*SET)
        pool.gluster(1, "volume", "set", "data", "cluster.heal-timeout", "86400")
        fill(pool, 1)
        all_well(pool)
        files = {node: pool.files(node) / "data/brick/f1" for node in SET}
        wait_for("its write is over", lambda: not any(any(os.getxattr(f, DIRTY)) for f in files.values()))
        for file in files.values():
            os.setxattr(file, DIRTY, COUNTERS.pack(1, 0, 0))
            (file.parent / DIRTY_INDEX / gfid_at(str(file))).touch()
        with files[1].open("r+b") as file:
            file.write(b"the last write")
        shown = "A heal has yet to compare the copies of 1 entry"
        wait_for(
            "it is shown", lambda: shown in " ".join(kubectl_gluster(pool, "status", status=None).split())
        )
        wait_for("the copies are equal", lambda: len({files[node].read_bytes() for node in COPIES}) == 1)
        await_no_marks(pool, *SET)
        all_well(pool)
