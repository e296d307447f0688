"""What the sidecars and the commands say about damaged copies."""

from __future__ import annotations

import pytest
from gluster_sidecar.contract import ENCRYPTED, OBSERVED_NAME

from tests.integration.checksums.sealed import Volume
from tests.integration.command import kubectl_gluster
from tests.integration.commands import wait_for
from tests.integration.observations import all_well, fill, metrics, trouble
from tests.integration.pool import declared, running

pytestmark = [pytest.mark.lab, pytest.mark.thorough]
NODES = (1, 2)


def test_damage_is_reported_until_it_is_gone(tmp_path):
    with running(tmp_path, *NODES) as pool:
        pool.apply(declared("ConfigMap", OBSERVED_NAME, {}))
        pool.encryption = ENCRYPTED
        pool.want(*NODES, grace=3600)
        pool.settled(*NODES)
        fill(pool, 2)
        volume = Volume(pool, NODES, NODES)
        for node in NODES:
            volume.await_seal(node, "f1"), volume.await_seal(node, "f2")

        volume.rot(1, "f1", 0)
        volume.await_verdict(1, "f1")
        repaired = 'gluster_brick_repaired_files{gluster_node="1"}'
        wait_for("the repair is counted", lambda: metrics(pool, 1).get(repaired) == 1)

        volume.rot(1, "f2", 0), volume.rot(2, "f2", 1)
        volume.await_verdict(1, "f2")
        wait_for("an operator is asked", lambda: "such as /f2" in trouble(pool))
        assert "damaged on storage node 1" in " ".join(kubectl_gluster(pool, "status", status=2).split())
        wait_for("it is published", lambda: "blocked: 1 file is damaged" in kubectl_gluster(pool, "explain"))
        assert "only good copy" in kubectl_gluster(pool, "can-i", "lose", "2", status=1)

        pool.shell(1, "rm /run/t/f2")
        wait_for("nothing is in trouble", lambda: trouble(pool) == "")
        all_well(pool)
