"""Two copies become three on real glusterd, beside a lock holder and a client that never learns of it."""

import uuid

import pytest
from gluster_sidecar.common.gluster.pending_index import INDEX
from gluster_sidecar.contract.third_copy import OPTION, Phase
from gluster_sidecar.contract.witnesses import FIRST_WITNESS as WITNESS

from tests.effort import in_search
from tests.integration.commands import wait_for
from tests.integration.copies import await_alike
from tests.integration.observations import MOUNT, SUM, all_well, bricks, come_back, fill, first_brick, starts
from tests.integration.pool import running
from tests.sharing.remote import applications, numbered_lines

pytestmark = [pytest.mark.lab]
LATE = "gluster system:: getspec data > /run/old.vol; mkdir /run/old; glusterfs -f /run/old.vol /run/old"
"""A client with a volume file of its own gets no other."""


@pytest.fixture
def pool(tmp_path):
    with running(tmp_path, 1, 2, 3) as pool:
        pool.want(1, 2)
        pool.settled(1, 2)
        fill(pool)
        yield pool


def await_phase(pool, phase):
    wait_for(phase, lambda: f"{OPTION}: {phase}" in pool.gluster(1, "volume", "info") and 3 in bricks(pool))


@pytest.mark.parametrize("kind", ["full", *in_search(pytest.param("arbiter", marks=pytest.mark.thorough))])
def test_no_client_writes_past_the_third_copy(pool, kind):
    pool.shell(2, MOUNT + LATE)
    with applications([pool.enter(1), pool.enter(2)], "/run/t/app") as start:
        holder, rival, late = start(0), start(1), start(1)
        holder.run("lock_holder", "locked", 0.2)
        rival.run("rival", "locked", 0.2)
        late.run("lock_holder", "/run/old/late", 0.2)
        pool.want(1, 2, 3, third_copy=kind)
        await_phase(pool, Phase.HELD)
        for node in (1, 2):  # as a heal daemon does that has yet to learn of the third copy
            pool.shell(node, f"rm -f {first_brick(pool, node)}/{INDEX}/{uuid.UUID(int=1)}")
        assert "favorite-child-policy" not in pool.gluster(1, "volume", "info")
        pool.settled(1, 2, 3)
        wait_for("the late client has got an error", late.errors)
        assert holder.errors() + rival.errors() == ""
        rival.finish()
        (run,) = holder.finish().values()
        assert rival.read("locked") == numbered_lines(run)
    assert (pool.shell(3, f"stat -c %s {first_brick(pool, 3)}/f1") == "0\n") == (kind == "arbiter")
    await_alike(pool)
    if kind == "full":
        wait_for("a majority decides", lambda: "favorite-child-policy" in pool.gluster(1, "volume", "info"))


@pytest.mark.thorough
def test_no_client_that_knows_the_witness_writes_past_the_copy_that_takes_its_place(pool):
    pool.power_on(WITNESS)
    pool.announce(WITNESS)
    pool.want(1, 2, WITNESS)
    pool.settled(1, 2, WITNESS)
    pool.shell(2, MOUNT + LATE)
    with applications([pool.enter(2)], "/run/t/app") as start:
        late = start(0)
        late.run("lock_holder", "/run/old/late", 0.2)
        pool.want(1, 2, 3, third_copy="full")
        await_phase(pool, Phase.FILLING)
        wait_for("the late client has got an error", late.errors)
    pool.settled(1, 2, 3)
    await_alike(pool)


@pytest.mark.thorough
@pytest.mark.parametrize("node", [1, *in_search(3)], ids={1: "the leader", 3: "the new node"}.get)
def test_a_power_cut_during_the_command_loses_nothing(pool, node):
    before = pool.shell(1, SUM)
    pool.want(1, 2, 3, third_copy="full")
    pool.shell(3, "until test -e /var/log/glusterfs/data-add-brick-mount.log; do sleep 0.01; done")
    pool.cut_power(node)
    pool.announce(node, ready=False)
    wait_for("it is missed", lambda: "Disconnected" in pool.gluster(2, "peer", "status"))
    pool.power_on(node)
    pool.announce(node)
    pool.settled(1, 2, 3)
    all_well(pool)
    assert pool.shell(1, SUM) == before
    await_alike(pool)


@pytest.mark.thorough
def test_a_power_cut_of_all_nodes_during_the_fill_loses_nothing(pool):
    before = pool.shell(1, SUM)
    pool.want(1, 2, 3, third_copy="full")
    wait_for("the fill has begun", lambda: pool.shell(3, "ls /data/brick 2>/dev/null || true"))
    processes = starts(pool, 1, 2, 3)
    pool.cut_power(1, 2, 3)
    come_back(pool, processes, 1, 2, 3)
    pool.settled(1, 2, 3)
    assert pool.shell(1, SUM) == before
    await_alike(pool)
