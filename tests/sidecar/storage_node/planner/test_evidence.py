"""Which replacements the bricks' reports about each other allow (invariant `evidence-first`)."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace
from datetime import timedelta

import pytest
from gluster_sidecar.common.model import Blame
from gluster_sidecar.storage_node.planner import actions as do
from gluster_sidecar.storage_node.report import trouble

from tests.sidecar.storage_node.planner.worlds import (
    formed,
    lose_disk,
    one_copy_in_doubt,
    replaces,
    report_clear,
    silence,
    three_with_a_lost_disk_and_no_memory,
    two_of_which_one_was_restarted_before_the_other_was_lost,
)
from tests.sidecar.world import World, brick, host, process


def test_with_three_copies_a_majority_without_mutual_blame_is_enough() -> None:
    world = three_with_a_lost_disk_and_no_memory()
    assert replaces(world)


def test_a_clear_majority_allows_replacing_a_machine_that_stays_down() -> None:
    world = formed(1, 2, 3, replication=3, spares=(4,))
    silence(world, 3)
    world.decide()
    world.caught_up = {1: "", 2: ""}
    report_clear(world, 1, 2)
    world.now += timedelta(seconds=700)
    assert replaces(world)


def test_with_three_copies_one_unblamed_copy_is_enough() -> None:
    """The blamed copy also lost power. It heals from the unblamed one once the set has all its bricks."""
    world = three_with_a_lost_disk_and_no_memory()
    world.blames[2] = {brick(3): Blame(process(3), blamed=True)}
    assert replaces(world)


def test_an_arbiter_that_nobody_blames_is_not_enough() -> None:
    world = three_with_a_lost_disk_and_no_memory()
    assert world.volume
    world.volume = replace(world.volume, arbiter=True)
    world.blames[2] = {brick(3): Blame(process(3), blamed=True)}
    assert replaces(world)
    world.blames = {2: {brick(3): Blame(process(3), False)}, 3: {brick(2): Blame(process(2), True)}}
    assert not replaces(world)


def blame_each_other(world: World) -> None:
    for one, other in ((2, 3), (3, 2)):
        world.blames[one] = {brick(other): Blame(process(other), blamed=True)}


def of_an_earlier_start(world: World) -> None:
    world.blames[2] = {brick(3): Blame("73.0", blamed=False)}


def silent(world: World) -> None:
    del world.blames[3]


def down(world: World) -> None:
    world.down.add(3)


def unproven(world: World) -> None:
    world.notes = replace(world.notes, unproven=frozenset({brick(3)}))


def without_quorum(world: World) -> None:
    assert world.volume
    world.options = {"cluster.quorum-type": "none"}
    world.volume = replace(world.volume, options={**world.volume.options, **world.options})


@pytest.mark.parametrize(
    "change",
    [blame_each_other, of_an_earlier_start, silent, down, unproven, without_quorum],
    ids=lambda f: f.__name__,
)
def test_three_copies_without_enough_evidence_get_no_replacement(change: Callable[[World], None]) -> None:
    world = three_with_a_lost_disk_and_no_memory()
    change(world)
    assert not replaces(world)


def test_with_two_copies_the_last_report_of_a_lost_disk_clears_the_other() -> None:
    world = two_of_which_one_was_restarted_before_the_other_was_lost()
    assert not replaces(world), "it reported nothing"
    world.blames[4] = {brick(3): Blame("73.0", blamed=False)}
    assert replaces(world)


def test_with_two_copies_the_last_report_blames_the_other() -> None:
    world = two_of_which_one_was_restarted_before_the_other_was_lost()
    world.blames[4] = {brick(3): Blame("73.0", blamed=True)}
    assert not replaces(world)


def test_with_two_copies_the_last_report_of_an_absent_node_clears_nothing() -> None:
    """The absent brick may have taken writes alone after that report, and can still bring them back."""
    world = formed(1, 2, 3, 4, spares=(5,))
    silence(world, 4)
    world.decide()
    world.caught_up[3] = ""
    world.blames[4] = {brick(3): Blame(process(3), blamed=False)}
    world.now += timedelta(seconds=700)
    assert not replaces(world)
    world.notes = replace(world.notes, in_sync=world.notes.in_sync | {brick(3)})
    world.caught_up.clear()
    assert replaces(world), "what keeps it is the survivor"


def test_a_report_about_another_brick_of_the_node_does_not_clear_the_survivor() -> None:
    """The last report of a lost disk applies only to the brick that it names, not to another on that node."""
    world = two_of_which_one_was_restarted_before_the_other_was_lost()
    world.blames[4] = {f"{host(3)}:/data/brick-2": Blame("73.0", blamed=False)}
    assert not replaces(world)


# -- an operator decides


def told_of(world: World) -> str:
    return "\n".join(trouble.troubles(world.cluster(world.cluster(1).server1 or 1)))


def test_a_doubtful_copy_is_reported_with_the_override_command() -> None:
    world = one_copy_in_doubt()
    assert "kubectl gluster take-as-right 3 -n default" in told_of(world)
    world.overrides[3] = f"{brick(3)} {process(3)}"
    assert told_of(world) == ""


def test_an_override_allows_the_replacement_and_is_used_once() -> None:
    world = one_copy_in_doubt()
    world.overrides[3] = f"{brick(3)} {process(3)}"
    steps = world.decide().steps
    replaced = next(i for i, step in enumerate(steps) if isinstance(step, do.ReplaceBrick))
    assert do.SpendOverride(3) in steps[replaced:], "not before it is done"
    assert do.SpendOverride(4) not in steps


@pytest.mark.parametrize("word", [f"{brick(3)} 73.0", f"{brick(1)} {process(1)}", brick(3)])
def test_an_override_for_another_copy_is_reported_and_ignored(word: str) -> None:
    world = one_copy_in_doubt()
    world.overrides[3] = word
    assert not replaces(world)
    assert f"says '{word}', but its copy is {brick(3)} {process(3)}" in told_of(world)


def test_a_copy_known_to_be_in_sync_needs_no_operator() -> None:
    world = formed(1, 2, 3, 4)
    lose_disk(world, 4)
    assert told_of(world) == ""
