"""Rolls a pool from GlusterFS 10.3 to the shipped release, back, and forward, while a client writes."""

from __future__ import annotations

import shutil
import tempfile
from collections import Counter
from pathlib import Path

import pytest
from gluster_sidecar.contract import MemberKey, member_name

from lab import stock
from tests.integration.commands import wait_for
from tests.integration.observations import MOUNT, all_well, await_copies, await_no_marks, starts
from tests.integration.pool import Pool, parts, unstarted
from tests.integration.writer import Writer, copy_of, writer

pytestmark = [pytest.mark.lab, pytest.mark.thorough]

NODES = (1, 2, 3)
CLIENT = 4
PREPARE = "sed -i /^nfs.disable=/d /var/lib/glusterd/vols/data/info && pkill -KILL -x glusterd"


def await_peers(pool: Pool) -> None:
    def accepted() -> bool:
        states = (pool.shell(node, "gluster peer status || true") for node in NODES)
        return all(said.count("Peer in Cluster (Connected)") == len(NODES) - 1 for said in states)

    wait_for("all nodes accept each other", accepted)


def roll(pool: Pool, image: Path, client: Writer) -> None:
    """Replaces each node's container as the leader does: one at a time, when all copies are in sync."""
    pool.rootfs = image
    for node in NODES:
        before = starts(pool, node)
        pool.announce(node, ready=False)
        pool.shut_down(node)
        client.go_on()
        machine = pool.folder / f"n{node}"
        (machine / "upper").rename(tempfile.mkdtemp(prefix="container-", dir=machine))  # keeps its logs
        shutil.rmtree(machine / "work")
        pool.power_on(node)
        pool.announce(node)
        await_copies(pool, before, node)
        await_peers(pool)
        all_well(pool)
        client.go_on()


def reported(pool: Pool, key: MemberKey) -> set[str]:
    return {pool.data(member_name(node)).get(key, "") for node in NODES}


def test_a_pool_is_rolled_to_the_next_release_and_back(tmp_path: Path) -> None:
    old, new = stock.rootfs(stock.OLDER), parts().rootfs
    with unstarted(tmp_path, environment="GLUSTER_SIDECAR_REPLICATION=3", rootfs=old) as pool:
        pool.start()
        for node in (*NODES, CLIENT):
            pool.power_on(node)
            pool.announce(node)
        pool.want(*NODES, hold_op_version=True)
        pool.settled(*NODES)
        all_well(pool)
        assert reported(pool, MemberKey.MAX_OP_VERSION) == {"100000"}
        pool.shell(CLIENT, MOUNT)
        # Debian's build lacks afr-renamed-files.patch: a rename during a heal may leave a split-brain.
        with writer(pool, CLIENT, "/run/t/files", seed=1, renames="none") as client:
            for node in NODES:
                assert "nfs.disable=" in pool.shell(node, "cat /var/lib/glusterd/vols/data/info")
                pool.shell(node, PREPARE)
            await_peers(pool)
            for image, supported in ((new, "110000"), (old, "100000"), (new, "110000")):
                roll(pool, image, client)
                assert reported(pool, MemberKey.MAX_OP_VERSION) == {supported}
                assert reported(pool, MemberKey.OP_VERSION) == {"100000"}
            client.end()
        assert not client.asked
        pool.shell(CLIENT, "umount /run/t")
        pool.want(*NODES)
        wait_for("the version is raised", lambda: reported(pool, MemberKey.OP_VERSION) == {"110000"})
        await_no_marks(pool, *NODES)
        copies = [copy_of(pool, node, "brick/files") for node in NODES]
        assert all(client.there.items() <= copy.items() for copy in copies)
        # Without this project's patches, a heal may leave a deleted name on the copy that was away.
        left = Counter(path for copy in copies for path in copy.keys() - client.there.keys())
        assert set(left.values()) <= {1}
