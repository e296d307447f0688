"""Keeps one failure on real parts from hiding the results of other files.

The tests of a file may share a cluster. After one has failed, the others would each wait for a timeout in
whatever state it left. So they are skipped, and the next file starts afresh.
"""

import pytest

FAILED = pytest.StashKey[str]()
"""On a module: the name of the first test that failed on its shared cluster."""


def shares_a_cluster(item):
    if not item.get_closest_marker("lab"):
        return False
    return any(one[-1].scope == "module" for one in item._fixtureinfo.name2fixturedefs.values())


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(item):
    report = yield
    if report.failed and shares_a_cluster(item):
        item.getparent(pytest.Module).stash.setdefault(FAILED, item.name)
    return report


def pytest_runtest_setup(item):
    if shares_a_cluster(item) and (failed := item.getparent(pytest.Module).stash.get(FAILED, "")):
        pytest.skip(f"it shares a cluster with {failed}, which failed")
