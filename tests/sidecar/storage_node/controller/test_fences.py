"""Which addresses a fence closes."""

import pytest
from gluster_sidecar.storage_node.controller.fences import MOST_DELETED, Fences

A, B = {"a": ["10.0.0.2"]}, {"b": ["10.0.0.3"]}


@pytest.fixture
def fences(tmp_path):
    fences = Fences(tmp_path / "nodes")
    assert fences.addresses((), A | B) == set()
    return fences


def test_a_fence_lasts_as_long_as_its_lease(fences):
    assert fences.addresses({"a", "unknown"}, A | B) == {"10.0.0.2"}
    assert fences.addresses((), A | B) == set()


def test_a_deleted_node_is_fenced_until_another_has_its_address(fences):
    assert fences.addresses({"a"}, B) == {"10.0.0.2"}
    assert fences.addresses({"a"}, B | {"new": A["a"]}) == set()


def test_a_restarted_sidecar_fences_a_deleted_node(fences, tmp_path):
    fences.addresses((), B)
    assert Fences(tmp_path / "nodes").addresses({"a"}, B) == {"10.0.0.2"}


def test_the_nodes_that_were_deleted_first_are_forgotten(fences):
    fences.addresses((), B | {f"spot-{number}": [] for number in range(MOST_DELETED)})
    fences.addresses((), B)
    assert fences.addresses({"a", "b"}, {}) == {"10.0.0.3"}
