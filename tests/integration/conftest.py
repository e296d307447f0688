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
