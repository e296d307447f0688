"""A pair of copies and its witness on real glusterd. Each test continues from the state of the one before."""

import subprocess

import pytest
from gluster_sidecar.contract.witnesses import FIRST_WITNESS as WITNESS

from tests.integration.bare import connected_bricks
from tests.integration.commands import wait_for
from tests.integration.copies import await_alike
from tests.integration.observations import MOUNT, SUM, all_well, bricks, fill, first_brick, replaced
from tests.integration.pool import running

pytestmark = [pytest.mark.lab]
WORK = {
    "fsync": "echo {0} | dd of=both oflag=append conv=fsync,notrunc",
    "O_EXCL": "echo {0} | dd of=new conv=excl,fsync",
    "flock": "flock --nonblock lock true",
    "read": "cat both",
}


@pytest.fixture(scope="module")
def pool(tmp_path_factory):
    with running(tmp_path_factory.mktemp("pool"), 1, 2, WITNESS) as pool:
        pool.want(1, 2, WITNESS)
        pool.settled(1, 2, WITNESS)
        fill(pool)
        pool.shell(2, MOUNT)
        yield pool


def granted(pool, node):
    """Returns the kinds of `WORK` that succeed on that node's client."""

    def succeeds(script):
        try:
            pool.shell(node, f"cd /run/t && {script.format(node)}")
        except subprocess.CalledProcessError:
            return False
        return True

    return {kind for kind, script in WORK.items() if succeeds(script)}


def await_bricks(pool, counts):
    wait_for(
        f"the clients reach {counts} bricks",
        lambda: all(connected_bricks(pool, node, "/run/t") == count for node, count in counts.items()),
    )


def test_only_one_side_of_a_cut_cable_is_served(pool):
    pool.shell(1, "cd /run/t && echo old | tee both lock deleted && sync both lock deleted")
    await_bricks(pool, {1: 3, 2: 3})
    pool.cut(2)
    pool.shell(1, "rm /run/t/deleted")
    assert granted(pool, 1) == WORK.keys()
    assert granted(pool, 2) == set()
    pool.mend(2)
    await_bricks(pool, {1: 3, 2: 3})
    await_alike(pool)
    assert pool.shell(2, "cd /run/t && cat both new && test ! -e deleted") == "old\n1\n1\n"


@pytest.mark.thorough
def test_a_copy_that_returns_as_the_other_leaves_serves_no_old_contents(pool):
    pool.gluster(1, "volume", "heal", "data", "disable")
    pool.shell(WITNESS, f"{MOUNT} echo one > /run/t/log && sync /run/t/log")
    pool.cut(2)
    pool.shell(WITNESS, "echo two >> /run/t/log && sync /run/t/log")
    pool.cut(1)
    pool.mend(2)
    wait_for("it serves other files", lambda: pool.shell(WITNESS, "cat /run/t/lock || true") == "old\n")
    pool.shell(WITNESS, "umount /run/t && mount -t glusterfs localhost:/data /run/t")
    assert pool.shell(WITNESS, "cat /run/t/log || echo refused") == "refused\n"
    pool.mend(1)
    await_bricks(pool, {1: 3, WITNESS: 3})
    assert pool.shell(WITNESS, "cat /run/t/log && umount /run/t") == "one\ntwo\n"
    wait_for("the pool is whole", lambda: pool.gluster(1, "pool", "list").count("Connected") == 3)
    pool.gluster(1, "volume", "heal", "data", "enable")
    await_alike(pool)


@pytest.mark.thorough
def test_a_lost_witness_is_replaced(pool):
    all_well(pool)
    old = first_brick(pool, WITNESS)
    replaced(pool, WITNESS)
    wait_for("it has a new brick", lambda: (new := bricks(pool)[WITNESS])[1] and new[0] != old)
    await_alike(pool)
    assert pool.shell(WITNESS, f"stat -c %s {bricks(pool)[WITNESS][0]}/f1") == "0\n"


@pytest.mark.thorough
def test_a_third_copy_takes_the_place_of_the_witness(pool):
    before = pool.shell(1, SUM)
    pool.power_on(3)
    pool.announce(3)
    pool.want(1, 2, 3, third_copy="full")
    pool.settled(1, 2, 3)
    assert bricks(pool).keys() == {1, 2, 3}
    assert pool.shell(3, f"stat -c %s {first_brick(pool, 3)}/f1") == "20000\n"
    assert pool.shell(1, SUM) == before
    await_alike(pool)
