"""Fixtures shared by the tests on real glusterd."""

from __future__ import annotations

from collections.abc import Iterator

import pytest

from tests.integration.copies import await_alike
from tests.integration.observations import SUM
from tests.integration.pool import Pool


@pytest.fixture
def unharmed(pool: Pool) -> Iterator[None]:
    """Checks that the data is unchanged after the test and all copies match. Each module defines `pool`."""
    before = pool.shell(1, SUM)
    yield
    assert pool.shell(1, SUM) == before
    await_alike(pool)


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(item):
    """Adds the pool's state to a failure report: a wait that timed out does not say what held it up."""
    report = yield
    if report.failed and report.when == "call":
        pools = [one for one in item.funcargs.values() if isinstance(one, Pool)]
        report.sections += [("the pool", pool.as_it_is()) for pool in pools]
    return report
