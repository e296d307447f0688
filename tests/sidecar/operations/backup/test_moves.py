"""Listings that omit a moving file. tests/integration/backup/test_moves.py has real ones."""

import os

import pytest
from gluster_sidecar.contract import PLAN_NAME
from gluster_sidecar.operations.backup import save
from gluster_sidecar.operations.backup.catalog import Description
from gluster_sidecar.operations.backup.cluster import placement
from gluster_sidecar.operations.backup.repository import Saved
from gluster_sidecar.operations.changes import merge

from tests.integration.claims.provisioned import now
from tests.sidecar.objects import Written
from tests.sidecar.storage_node.planner.default_world import formed


@pytest.mark.parametrize(
    ("moves", "listings", "lacks"),
    [
        (False, ["ab"], ""),
        (True, ["a", "ab"], ""),
        (True, ["ab", "a", "ab"], ""),
        (True, ["abx", "ab"], ""),  # x has been deleted
        (True, ["a", "b", "a"], "it lacks /b (omitted from a listing): files moved between replica sets"),
    ],
)
def test_a_pass_counts_only_if_it_has_the_files_of_the_one_before(tmp_path, moves, listings, lacks):
    for name in "ab":
        (tmp_path / name).touch()
    left = iter(listings)

    class Repository:
        def save(self, *_):
            return Saved(next(left))

        def removed(self, earlier, later):
            return (f"{tmp_path.name}/{name}" for name in earlier if name not in later)

    source = save.Source(Description("a/b"), tmp_path, may_have_moved=lambda: moves)
    saved = save.save(Repository(), source, "storage", now(), None)
    assert (next(left, None), save.describe_missing(saved).partition(", so")[0]) == (None, lacks)


@pytest.mark.linux
def test_a_restore_moves_a_file_that_one_listing_omits(tmp_path, monkeypatch):
    for folder in ("loaded", "claim"):
        (tmp_path / folder).mkdir()
    for name in "ab":
        (tmp_path / "loaded" / name).touch()
    first, listdir = iter([["a", "a"]]), os.listdir
    monkeypatch.setattr(os, "listdir", lambda folder: next(first, None) or listdir(folder))
    with merge.opened(tmp_path / "loaded") as source, merge.opened(tmp_path / "claim") as target:
        merge.Merge().move(source, target)
    assert sorted(listdir(tmp_path / "claim")) == ["a", "b"]


@pytest.mark.parametrize(("before", "after"), [((1, 2), (1, 2, 3, 4)), ((1, 2, 3, 4), (1, 2))])
def test_files_have_no_placement_while_they_move_and_another_afterwards(before, after):
    world = formed(*before)
    at_first = placement(Written(world).objects())
    assert at_first is not None
    assert placement(Written(world).objects()) == at_first
    world.add_nodes(*sorted({*after} - {*before}))
    world.want(*after)
    while not (world.volume.rebalance or world.volume.removal):
        for step in world.decide().steps:
            world.apply(step)
    assert placement(Written(world).objects()) is None
    world.run()
    assert placement(Written(world).objects()) not in (None, at_first)


def test_a_shrink_that_was_taken_back_changes_the_placement():
    objects = Written(formed(1, 2, 3, 4)).objects()
    before = placement(objects)
    (plan,) = (item for item in objects.maps if item["metadata"]["name"] == PLAN_NAME)
    plan["metadata"]["resourceVersion"] = "later"
    assert placement(objects) not in (None, before)
