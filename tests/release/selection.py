"""A plugin of pytest that keeps the tests of `make real`, and one of each patch and each guarantee.

PYTEST_DONT_REWRITE, or pytest would refuse it once a test has imported it.
"""

import pytest

from lab.glusterfs import series

OF_PATCHES = {test for patch in series.read() for test in patch.tests if "::" in test}
OF_GUARANTEES = {
    "tests/e2e/install/test_tutorial.py",
    "tests/e2e/life/test_life.py::test_the_leaders_machine_loses_power",
    "tests/engine/test_class.py",
    "tests/engine/test_interrupted.py::test_an_interrupted_shrink_deletes_nothing_and_resumes[kill-next_up0]",
    "tests/engine/test_interrupted.py::test_reverting_a_shrink_midway_keeps_the_nodes",
    "tests/integration/claims/test_placement.py",
    "tests/integration/claims/test_shared_snapshots.py::test_no_change_hides_behind_equal_times",
    "tests/integration/claims/test_shared_snapshots.py::test_snapshots_go_in_any_order_and_leave_nothing",
    "tests/integration/healing/test_event_pairs.py",
    "tests/integration/operator/test_operator.py::test_a_careless_operator_loses_no_file",
    "tests/integration/replica_sets/test_homes.py::test_a_home_works_while_another_set_is_cut_off",
    "tests/integration/sharing/test_databases.py::test_lmdb_opens_on_one_machine_at_a_time[lock.mdb]",
    "tests/integration/sharing/test_databases.py::test_sqlite_fails_on_a_second_machine_and_names_the_first",
    "tests/integration/sidecar/test_op_version.py",
    "tests/samples/test_stack.py",
    "tests/samples/test_storage.py",
}
"""For those that neither `make real`, a patch's test nor a part of its own shows."""


def names(test: str) -> set[str]:
    """Returns what selects a node ID: itself, its function, and its file."""
    return {test, test.partition("[")[0], test.partition("::")[0]}


def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    """Unlike node IDs as arguments, this keeps the order of a file's tests."""
    named = OF_PATCHES | OF_GUARANTEES
    left_out = {
        item for item in items if item.get_closest_marker("thorough") and not names(item.nodeid) & named
    }
    config.hook.pytest_deselected(items=[*left_out])
    items[:] = [item for item in items if item not in left_out]
