"""Draws the steps of sequences in advance.

An event decides how long its sequence is, and a run has few sequences. A state machine of Hypothesis would
spend them on its simplest examples.
"""

from functools import cache

from hypothesis import HealthCheck, Phase, given, seed, settings
from hypothesis import strategies as st

EXAMPLES = 40


class Step:
    """A method of a sequence, with a strategy for each argument."""

    def __init__(self, method, **strategies):
        self.method, self.arguments = method, st.fixed_dictionaries(strategies)

    def examples(self, number):
        """Returns the arguments that this seed gives."""
        return _examples(self.arguments, number)


@cache
def _examples(strategy, number):
    drawn = []

    @seed(number)
    @settings(
        max_examples=EXAMPLES,
        phases=[Phase.generate],
        database=None,
        deadline=None,
        suppress_health_check=list(HealthCheck),
    )
    @given(strategy)
    def keep(example):
        drawn.append(example)

    keep()
    return drawn
