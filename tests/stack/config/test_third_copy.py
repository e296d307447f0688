"""Which changes of the number of copies the stack lets through."""

import pytest

from gluster_stack.args import GlusterClusterArgs
from gluster_stack.config import immutable, third_copy
from gluster_stack.resources.pod import mark_of


def args(**values):
    return GlusterClusterArgs(storage_class="disks", **values)


@pytest.mark.parametrize(
    ("before", "after", "refused"),
    [
        ({}, {"replication": 3, "arbiter": True}, []),
        ({}, {"replication": 4}, ["replication"]),
        ({"replication": 3}, {}, ["replication"]),
        ({"replication": 3}, {"replication": 3, "arbiter": True}, ["arbiter"]),
    ],
)
def test_only_two_copies_can_change_and_only_to_three(before, after, refused):
    problems = immutable.changed(immutable.kept(args(**before)), args(**after))
    assert [problem.field for problem in problems] == refused


@pytest.mark.parametrize(
    ("before", "after", "mends"),
    [
        ("", {"replication": 3, "node_count": 9}, []),
        ("", {"replication": 3, "node_count": 6}, [("node_count", 9)]),
        ("full", {"replication": 3, "node_count": 3}, []),
        ("full", {"replication": 2}, [("replication", 3)]),
        ("arbiter", {"replication": 3}, [("arbiter", True)]),
    ],
)
def test_a_raise_needs_a_node_for_each_set_and_is_final(before, after, mends):
    plan = {"nodes": "1,2,3,4,5,6", "thirdCopy": before}
    problems = third_copy.problems(plan, {"thirdCopy": "full"}, args(**after))
    assert [(problem.field, problem.mend) for problem in problems] == mends


def test_a_raise_replaces_no_pod():
    assert mark_of(args()) == mark_of(args(replication=3, arbiter=True))
