"""Overlapping calls on two machines fit a local disk's model, but for tests/overlap/allowed.py."""

import pytest

from tests.overlap.pools import bad_seeds_in_homes, run_in_pvc
from tests.overlap.runs import seeds

pytestmark = pytest.mark.lab
HISTORIES = 30


@pytest.mark.parametrize(
    ("layout", "seed"), [("1x3", 1), pytest.param("2x2", 100_001, marks=pytest.mark.thorough)]
)
def test_overlapping_calls_fit_the_model(tmp_path, layout, seed):
    with run_in_pvc(tmp_path, layout) as run:
        assert run.bad_seeds(seeds(seed, HISTORIES)) == {}


@pytest.mark.thorough
def test_they_do_so_in_a_home_and_while_it_is_released(tmp_path):
    assert bad_seeds_in_homes(tmp_path, seeds(200_001, HISTORIES), 10) == []
