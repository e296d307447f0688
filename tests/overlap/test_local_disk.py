"""The model is Linux's: the same draws fit it on a local disk, with nothing allowed."""

import pytest

from tests.overlap.runs import running, seeds

pytestmark = pytest.mark.tools


def test_a_local_disk_fits_the_model(tmp_path):
    with running("local disk", [(), ()], tmp_path, allowed=()) as run:
        assert run.bad_seeds(seeds(1, 25)) == {}
    assert set(run.successes) == set(run.calls)
    assert run.waits["standstills"]
