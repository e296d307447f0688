"""After a power cut: what a copy may lack is marked before its glusterd starts (law 12)."""

from __future__ import annotations

from dataclasses import replace
from itertools import compress, permutations, product

import pytest
from gluster_sidecar.contract import Marked
from gluster_sidecar.model import Blame, Cluster, Marking, Notes, Own, Standing, Unclean
from gluster_sidecar.planner.unclean import (
    LONGEST,
    PATIENCE,
    awaited,
    marked,
    may_start,
    right_bricks,
    to_mark,
)

from tests.sidecar.world import WATCH, World, brick, process

CUT = Unclean("a1b2", 1_800_000_000)


def three(me: int, *cut: int, whole: tuple[int, ...] = (1, 2, 3)) -> Cluster:
    """Returns one set of three copies as node `me` sees it. The nodes in `cut` lost power, and their glusterd
    is not running."""
    world = World()
    world.add_nodes(1, 2, 3)
    cluster = world.cluster(me)
    members = {
        node: replace(
            member,
            brick=brick(node),
            process=process(node),
            blames={brick(n): Blame(process(n), blamed=False) for n in (1, 2, 3) if n != node},
            caught_up="" if node in cut else WATCH,
            unclean=Unclean(f"life{node}", CUT.since, latest=9 if node == 2 else 5) if node in cut else None,
        )
        for node, member in cluster.members.items()
    }
    own = Own(asks_to_start=me in cut, unclean=members[me].unclean)
    notes = Notes(whole=frozenset(map(brick, whole)))
    return replace(cluster, members=members, own=own, notes=notes)


def orders(cluster: Cluster) -> dict[int, Standing]:
    """Returns how this node marks its brick for each other node."""
    return {n: one.standing for one in to_mark(cluster) for n in (1, 2, 3) if brick(n) in one.copies}


def with_marks(cluster: Cluster, *blames: tuple[int, int]) -> Cluster:
    """In each pair, the first node blames the second, and the second knows that it is behind."""
    members = dict(cluster.members)
    for one, other in blames:
        blame = {brick(other): Blame(process(other), blamed=True)}
        members[one] = replace(members[one], blames={**members[one].blames, **blame})
        members[other] = replace(members[other], caught_up="")
    return replace(cluster, members=members)


def test_a_copy_is_chosen_although_the_leader_has_taken_all_off_its_notes() -> None:
    found = [orders(three(me, 1, 2, 3, whole=())) for me in (1, 2, 3)]
    assert found == [{}, {1: Standing.CHOSEN, 3: Standing.CHOSEN}, {}]


@pytest.mark.parametrize("whole", [(), (2, 3)])
def test_two_lose_power_before_the_third_has_healed(whole: tuple[int, ...]) -> None:
    """Issue 13, case 6."""
    found = [orders(with_marks(three(me, 2, 3, whole=whole), (2, 1), (3, 1))) for me in (1, 2, 3)]
    assert found == [{2: Standing.BEHIND}, {1: Standing.CHOSEN, 3: Standing.CHOSEN}, {}]


def test_a_copy_that_is_behind_does_not_blame_the_first_that_returns() -> None:
    assert orders(with_marks(three(1, 2, whole=()), (2, 1))) == {2: Standing.BEHIND}


def test_a_blamed_copy_is_not_chosen_for_having_the_latest_change() -> None:
    found = [orders(with_marks(three(me, 1, 2, 3, whole=()), (1, 2), (3, 2))) for me in (1, 2, 3)]
    assert found == [{2: Standing.CHOSEN, 3: Standing.CHOSEN}, {1: Standing.BEHIND}, {}]


def test_a_new_brick_is_not_chosen_although_nobody_has_blamed_it_yet() -> None:
    cluster = three(2, 1, 2, 3, whole=())
    unaware = {
        n: replace(cluster.members[n], blames={brick(4 - n): Blame(process(4 - n), blamed=False)})
        for n in (1, 3)
    }
    assert orders(replace(cluster, members={**cluster.members, **unaware})) == {1: Standing.BEHIND}


def test_whatever_the_marks_and_the_order_of_reports_no_two_copies_overrule_each_other() -> None:
    pairs = list(permutations((1, 2, 3), 2))
    views = [three(me, *cut, whole=()) for cut in ((1, 2), (1, 3), (2, 3), (1, 2, 3)) for me in cut]
    views = [replace(one, pods=tuple(replace(pod, ready=False) for pod in one.pods)) for one in views]
    for marks in product((False, True), repeat=len(pairs)):
        overruled = {
            (view.me, other)
            for view in views
            for other, standing in orders(with_marks(view, *compress(pairs, marks))).items()
            if standing is Standing.CHOSEN and view.members[other].unclean
        }
        assert not overruled & {(other, one) for one, other in overruled}, marks


def test_of_two_copies_an_old_report_does_not_overrule_a_later_change() -> None:
    cluster = with_marks(three(1, 1, 2, whole=()), (1, 2))
    assert orders(replace(cluster, members={n: cluster.members[n] for n in (1, 2)})) == {2: Standing.UNKNOWN}


def test_a_copy_that_has_caught_up_does_not_give_way_to_one_cut_copy() -> None:
    cluster = with_marks(three(1, 2, whole=()), (2, 1))
    members = {**cluster.members, 1: replace(cluster.members[1], caught_up=WATCH)}
    assert orders(replace(cluster, members=members)) == {2: Standing.UNKNOWN}


def test_nobody_may_start_before_the_copy_that_runs_is_marked_too() -> None:
    cluster = with_marks(three(2, 2, 3, whole=()), (2, 1), (3, 1))
    half = {"life3": Marked.RIGHT}
    assert marked(replace(cluster, own=replace(cluster.own, marked=half))) == {}
    assert marked(replace(cluster, own=replace(cluster.own, marked={**half, "life2": Marked.RIGHT}))) == half


@pytest.mark.parametrize("whole", [(), (1,), (1, 2, 3)])
def test_a_copy_that_the_disks_blame_is_no_survivor(whole: tuple[int, ...]) -> None:
    """Seen on 11.1: it was away too briefly for any report, and its heal deleted a synced file."""
    cluster = three(1, 2, 3, whole=whole)
    members = {
        node: replace(one, unclean=one.unclean and replace(one.unclean, blames=frozenset({brick(1)})))
        for node, one in cluster.members.items()
    }
    assert orders(replace(cluster, members=members)) == {2: Standing.BEHIND}


def test_no_second_copy_is_chosen_when_the_first_has_started() -> None:
    """Seen on 11.1: the two that still waited were a majority again."""
    cluster = three(1, 1, 3, whole=())
    started = replace(
        cluster.members[2], caught_up="", marked=dict.fromkeys(("life1", "life3"), Marked.RIGHT)
    )
    assert orders(replace(cluster, members={**cluster.members, 2: started})) == {}
    runs = with_marks(three(1, 3, whole=()), (3, 1))
    assert orders(replace(runs, members={**runs.members, 2: started})) == {}


def test_a_node_says_nothing_before_it_knows_whether_it_lost_power_too() -> None:
    cluster = replace(three(1, 3), own=Own(was_cut=None))
    assert (orders(cluster), marked(cluster)) == ({}, {})


def test_the_copies_that_kept_their_power_tell_what_another_lacks() -> None:
    cluster = three(1, 3)
    assert to_mark(cluster) == (
        Marking(Unclean("life3", CUT.since, 5), brick(1), (brick(3),), Standing.SURVIVOR),
    )
    assert marked(cluster) == {}
    done = replace(
        cluster, own=replace(cluster.own, marked={"life3": Marked.RIGHT, "earlier": Marked.JOINED})
    )
    assert (to_mark(done), marked(done)) == ((), {"life3": Marked.RIGHT})
    forgotten = replace(done, notes=replace(done.notes, whole=frozenset()))
    assert marked(forgotten) == {"life3": Marked.RIGHT}, "it was marked so"


def test_a_copy_that_may_lack_something_itself_tells_nothing_while_another_has_everything() -> None:
    assert to_mark(three(2, 3, whole=(1,))) == ()
    assert marked(three(2, 3, whole=(1,))) == {"life3": Marked.BY_OTHERS}
    assert to_mark(three(2, 2, 3)) == ()


def test_where_all_lost_power_the_one_with_the_latest_change_is_right() -> None:
    assert orders(three(2, 1, 2, 3)) == {1: Standing.CHOSEN, 3: Standing.CHOSEN}
    for node in (1, 3):
        assert to_mark(three(node, 1, 2, 3)) == ()
        assert marked(three(node, 1, 2, 3))["life2"] is Marked.BY_OTHERS
    assert awaited(three(2, 1, 2, 3)) == [1, 3]


def test_a_copy_that_has_started_after_its_own_cut_blames_nobody_until_it_is_in_sync() -> None:
    """Seen on 11.1: it acted as if no copy had marked its missing writes, and blamed the right copy."""
    waits = three(3, 1, 2, 3)
    assert marked(waits)["life2"] is Marked.BY_OTHERS
    started = replace(waits, own=replace(waits.own, unclean=None, was_cut=True))
    assert orders(started) == {2: Standing.BEHIND}
    assert orders(replace(started, members={n: started.members[n] for n in (2, 3)})) == {}
    members = {**waits.members, 3: replace(waits.members[3], unclean=None, caught_up=WATCH)}
    assert [one.unclean.life for one in to_mark(replace(started, members=members))] == ["life1", "life2"]


def test_no_copy_starts_before_it_has_told_what_the_others_lack() -> None:
    cluster = three(2, 1, 2, 3)
    told = {n: replace(cluster.members[n], marked={"life2": Marked.BY_OTHERS}) for n in (1, 3)}
    cluster = replace(cluster, members={**cluster.members, **told})
    assert awaited(cluster) == []
    assert not may_start(cluster)
    done = {"life1": Marked.RIGHT, "life3": Marked.RIGHT}
    assert may_start(replace(cluster, own=replace(cluster.own, marked=done)))


def test_a_lost_disk_does_not_keep_the_others_from_being_right() -> None:
    """Seen on 11.1: both copies were merged, so both were blamed. That blocked the heal and the
    replacement."""
    cluster = three(2, 2, 3, whole=(2, 3))
    assert orders(cluster) == {}, "node 1 kept its power, and nobody blames it"
    away = replace(cluster, pods=tuple(replace(pod, ready=pod.node != 1) for pod in cluster.pods))
    assert orders(away) == {1: Standing.CHOSEN, 3: Standing.CHOSEN}


def test_where_nobody_is_known_to_have_everything_the_copies_are_joined() -> None:
    assert orders(three(2, 3, whole=())) == {3: Standing.UNKNOWN}


def test_a_node_keeps_waiting_if_each_copy_leaves_the_marking_to_another() -> None:
    """One node does not know yet that the other also lost power."""
    cluster = three(3, 1, 3)
    told = {n: replace(cluster.members[n], marked={"life3": Marked.BY_OTHERS}) for n in (1, 2)}
    assert awaited(replace(cluster, members={**cluster.members, **told})) == [1, 2]


def test_glusterd_waits_for_all_that_can_tell() -> None:
    cluster = three(3, 3)
    assert awaited(cluster) == [1, 2]
    told = replace(cluster.members[1], marked={"life3": Marked.BY_OTHERS})
    cluster = replace(cluster, members={**cluster.members, 1: told})
    assert awaited(cluster) == [2]
    assert not right_bricks(cluster)
    told = replace(cluster.members[2], marked={"life3": Marked.RIGHT})
    cluster = replace(cluster, members={**cluster.members, 2: told})
    assert awaited(cluster) == []
    assert right_bricks(cluster) == [brick(2)]


def test_a_node_that_is_not_ready_is_not_waited_for_for_ever() -> None:
    """It may have lost its power for good."""
    cluster = three(3, 3)
    pods = tuple(replace(pod, ready=pod.node != 2) for pod in cluster.pods)
    waits = replace(cluster, pods=pods, own=replace(cluster.own, unclean_since=cluster.at))
    assert awaited(waits) == [1, 2]
    assert awaited(replace(waits, at=cluster.at + PATIENCE)) == [1]
    assert awaited(replace(waits, at=cluster.at + LONGEST)) == []


def test_after_a_clean_stop_nobody_is_waited_for() -> None:
    assert awaited(three(3)) == []
