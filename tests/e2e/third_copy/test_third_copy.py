"""`pulumi up` raises two copies and a witness to three copies, under the writers of `make chaos`."""

import os
import signal
from contextlib import contextmanager
from threading import Event

import pytest

from chaos.lanes import inject
from chaos.run import under_writers
from tests.e2e.harness import WITNESSES, wait_for

pytestmark = [pytest.mark.lab, pytest.mark.thorough]


@contextmanager
def switched_off(stack, node):
    stack.lab.power_off(machine := stack.machine(stack.pod(node)), soft=True)
    try:
        yield
    finally:
        stack.lab.power_on(machine)


def raise_copies(stack, nodes, arbiter):
    pods = stack.pods()
    stack.set(replication=3, arbiter=arbiter, nodeCount=nodes)
    preview = stack.preview()
    assert preview["changeSummary"].keys() == {"create", "update", "delete", "same"}
    assert "will be copied" in str(preview["diagnostics"])
    with stack.start("up", "--yes", "--skip-preview") as killed:
        wait_for(
            "the bricks are added", lambda: f"gluster-{nodes}." in stack.data("gluster-status", "bricks")
        )
        os.killpg(killed.pid, signal.SIGKILL)
    stack.cancel()
    stack.up()
    assert stack.in_sync() == nodes
    assert not stack.pods(WITNESSES)
    assert pods.items() <= stack.pods().items()


@pytest.mark.parametrize(("sets", "arbiter"), [(2, False), (1, True)], ids=["copies", "arbiter"])
def test_each_old_copy_may_fail_after_the_raise(stack, sets, arbiter):
    def disturb(scene):
        if sets > 1:  # the new copies need the machines of the writers
            stack.kubectl("uncordon", "-l", "kubernetes.io/hostname")
        raise_copies(stack, 3 * sets, arbiter)
        happened = []
        for node in range(1, 2 * sets + 1):
            scene.storage.wait_until_healthy()
            happened.append(
                inject(f"node {node}", "power of a copy, soft", switched_off(stack, node), 25, Event())
            )
        return happened

    with stack.recreated(nodeCount=2 * sets):
        report = under_writers(stack.lab, disturb, "3", print)
        print(report.summary())
        assert report.well, report.summary()
        stack.set(replication=2, arbiter=False, nodeCount=2 * sets)
        assert "could remove the only good one" in stack.pulumi("preview", ok=False)

        stack.app("cd /mnt/glusterfs; rm -r chaos-*; for i in $(seq 50); do echo $i > f$i; done")
        stack.set(replication=3, arbiter=arbiter, nodeCount=9 - 3 * sets)  # the one shrinks, the other grows
        stack.up()
        wait_for("status is healthy", lambda: stack.status()["level"] == "healthy")
        assert sorted(map(int, stack.app("cat /mnt/glusterfs/f*").split())) == [*range(1, 51)]
