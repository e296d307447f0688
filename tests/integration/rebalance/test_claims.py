"""A rebalance beside the PVCs that are in use, and beside one that is removed."""

import itertools

import pytest
from gluster_sidecar.claims import housekeeping
from gluster_sidecar.claims.removal import Removals
from gluster_sidecar.contract.claims import FOLDER

from tests.integration.default_stack import default_stack
from tests.integration.rebalance.moves import REBALANCE, has_ended
from tests.waiting import wait_for

pytestmark = [pytest.mark.lab, pytest.mark.thorough]


def test_a_rebalance_gives_way_to_a_quiet_pod_and_to_the_removal_of_a_pvc(tmp_path):
    with default_stack(tmp_path, is_packed=True, options={"cluster.self-heal-daemon": "off"}) as rig:
        doomed, kept = rig.pvc(), rig.pvc()  # spread, because nothing has switched homes on
        doomed.fill([f"{number % 20}/{number}" for number in range(150)], 10, 100)
        kept.fill(["files"], 50, 100)
        rig.grow()
        rig.volume("rebalance", "start", "force")
        numbers = itertools.count()

        def moves_beside_a_pod():
            (kept.a / f"missing-{next(numbers)}").exists()
            return any(doomed.on(1, "brick-2").glob("*/*/*"))

        wait_for("its files move", moves_beside_a_pod)
        rig.provisioner.delete(doomed.id, is_snapshot=False)
        rig.provisioner.purge(doomed.id)
        housekeeping.start_removals(rig.provisioner, 0, (removals := Removals(rig.provisioner.store)).start)
        wait_for("it is removed", lambda: removals.round() or not removals.progress())
        wait_for("the rebalance ends", lambda: has_ended(rig, REBALANCE))

        assert rig.volume("rebalance", "status").count("completed") == 3
        wait_for("no copy is out of sync, although nothing heals", lambda: not rig.unhealed(), 20)
        assert [brick for brick in rig.bricks if (rig.brick(*brick) / FOLDER / doomed.id).exists()] == []
        assert [path.read_bytes() for path in kept.b.glob("files/*")] == [b"o" * 100] * 50
        unnamed = "find /data/*/.glusterfs/?? -mindepth 2 -type f -links 1"
        assert [rig.shell(node, unnamed) for node in rig.nodes] == [""] * 3
        assert "gives way to pods" in rig.shell(1, "cat /var/log/glusterfs/data-rebalance.log")
