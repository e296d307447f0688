"""A storage node leaves a machine that stays away, with its disk and without an operator."""

import re

import pytest

from tests.e2e.clients import PLACE, free_machines
from tests.e2e.harness import wait_for

pytestmark = [pytest.mark.lab, pytest.mark.thorough]


@pytest.mark.parametrize(("fail", "repair"), [("cut", "mend"), ("power_off", "power_on")])
def test_a_storage_node_moves_and_its_machine_can_return(cluster, apps, fail, repair):
    wait_for("status is healthy", lambda: cluster.status()["exitCode"] == 0)
    bricks, old = cluster.data("gluster-status", "bricks"), cluster.pod(2)
    machine = cluster.machine(old)
    writer = apps(f"writer-{repair.replace('_', '-')}").write(machine=free_machines(cluster)[0]).ready()
    writer.writes_on()
    getattr(cluster.lab, fail)(machine)
    try:
        wait_for("status gives the command", lambda: "out-of-service" in cluster.command("status"), 300)
        wait_for(
            "its next pod is ready", lambda: cluster.pod(2) != old and cluster.ready(cluster.pod(2)), 900
        )
        wait_for("status is healthy", lambda: cluster.status()["exitCode"] == 0)
        assert cluster.machine(cluster.pod(2)) != machine
    finally:
        getattr(cluster.lab, repair)(machine)
    wait_for("the machine is there again", lambda: machine in cluster.lab.ready())
    writer.writes_on()
    wait_for("status is healthy", lambda: cluster.status()["exitCode"] == 0)
    assert cluster.data("gluster-status", "bricks") == bricks, "the same brick on the same disk"
    count = writer.written()
    expected = [str(number) for number in range(count)]
    assert writer.errors() == []
    assert writer.shell(f"head -n {count} {PLACE}/{writer.name}").split() == expected
    # If the volume's creation had to be repeated, its bricks are in other folders than the first.
    (folder,) = re.findall(r" gluster-2\.\S+:(\S+)", bricks)
    assert cluster.brick(f"head -n {count} {folder}/{writer.name}", node=2).split() == expected
