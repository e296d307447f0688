"""Random histories in which two copies get a witness or become three, or a set is lost and recovered."""

from dataclasses import replace

import pytest
from gluster_sidecar.cli.commands.recover import proposal
from gluster_sidecar.common.formats.recovery import Phase

from tests.simulation.history import History
from tests.simulation.node import node_of
from tests.simulation.outcomes import FIRST, HISTORIES, hopeless, stuck

pytestmark = pytest.mark.slow

BLOCKS = 4


def in_use(block, witnessed=True):
    """Yields settled clusters with some writes."""
    for seed in range(FIRST + block, FIRST + HISTORIES // 4, BLOCKS):
        history = History(seed, witnessed=witnessed)
        history.settle()
        for index in range(6):
            history.gluster.write(index, 0)
        print("seed", seed)
        yield history


def assert_converges(history):
    history.settle()
    waits = [decision.waits_for for decision in history.cluster.said.values()]
    assert not (why := stuck(history)), f"{why}; they say {waits}\n{history.story()}"


def assert_reshapes_among_faults(history):
    history.ask()
    history.calm, history.keeps_size = False, True
    for _ in range(4):
        history.run(25)
        history.breathe()
    assert_converges(history)
    if not hopeless(history):
        volume = history.gluster.main.volume
        assert volume.counted_copies == 3, history.story()
        assert volume.has_witnesses == (history.replication == 2)
        history.calm = history.keeps_size = False
        history.change_of_mind()
        history.run(30)
        assert_converges(history)


@pytest.mark.parametrize("block", range(BLOCKS))
def test_a_raise_to_three_copies_loses_no_write(block):
    for history in (history for history in in_use(block) if history.replication == 2):
        history.cluster.third_copy = history.random.choice(("full", "full", "arbiter"))
        history.replication, history.wanted = 3, frozenset(range(1, len(history.wanted) * 3 // 2 + 1))
        assert_reshapes_among_faults(history)


@pytest.mark.parametrize("block", range(BLOCKS))
def test_the_pairs_of_an_upgraded_volume_get_witnesses_and_lose_no_write(block):
    for history in (history for history in in_use(block, witnessed=False) if history.replication == 2):
        history.witnessed, history.template = True, "upgraded"
        assert_reshapes_among_faults(history)


@pytest.mark.parametrize("block", range(BLOCKS))
def test_a_lost_set_gets_empty_bricks_only_when_it_is_given_up(block):
    for history in in_use(block):
        gluster, cluster, volume = history.gluster, history.cluster, history.gluster.main.volume
        lost = history.random.choice(volume.contents)
        if len(lost) == len(gluster.nodes):
            continue  # a new volume is not modelled
        for node in (gluster.nodes[node_of(brick)] for brick in lost):
            gluster.lose_disk(node)
            gluster.start(node)
        history.settle()
        assert gluster.main.volume.bricks == volume.bricks
        assert any("kubectl gluster recover" in trouble for trouble in cluster.troubles())

        recovery = proposal(cluster.led, gives_up=False)
        cluster.notes = replace(cluster.notes, recovery=recovery)
        history.calm, history.loses_disks = False, False
        history.run(40)
        history.settle()
        assert recovery.bricks.isdisjoint(gluster.main.volume.brick_ids), history.story()
        cluster.notes = replace(cluster.notes, recovery=replace(recovery, phase=Phase.DONE))
        assert_converges(history)
        assert not hopeless(history)
