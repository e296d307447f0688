"""Random histories: no acknowledged write is lost, and the cluster converges once the faults stop.

`SIMULATION_HISTORIES=5000 pytest tests/simulation` runs more of them; `SIMULATION_SEED` sets the first seed.
"""

from __future__ import annotations

import pytest

from tests.simulation.history import History
from tests.simulation.outcomes import FIRST, HISTORIES, stuck

BLOCKS = 8


def play(seed: int, *, witnessed: bool = True) -> None:
    """Runs one history. Raises AssertionError with the seed and the end of the log."""
    history = History(seed, witnessed=witnessed)
    try:
        history.run(80)
        history.settle()
        waits = [d.waits_for for d in history.cluster.said.values()]
        assert not (why := stuck(history)), f"{why}; they say {waits}\n{history.story()}"
    except AssertionError as error:
        raise AssertionError(f"seed {seed}: {error}") from error


@pytest.mark.parametrize("block", range(BLOCKS))
@pytest.mark.slow
def test_no_acknowledged_write_is_lost_and_the_cluster_converges(block: int) -> None:
    for seed in range(FIRST + block, FIRST + HISTORIES, BLOCKS):
        play(seed)


def test_a_half_made_copy_that_took_writes_alone_is_left_to_an_operator() -> None:
    play(530, witnessed=False)
