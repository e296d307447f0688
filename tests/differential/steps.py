"""Draws the steps of sequences in advance.

An event decides how long its sequence is, and a run has few sequences. A state machine of Hypothesis would
spend them on its simplest examples.
"""

from functools import cache

from hypothesis import HealthCheck, Phase, given, seed, settings
from hypothesis import strategies as st

EXAMPLES = 60


class Step:
    """A method of a sequence, with a strategy for each argument."""

    def __init__(self, method, **strategies):
        self.method, self.arguments = method, st.fixed_dictionaries(strategies)

    def take(self, sequence, number, random):
        """Calls it with one of the examples of the seed `number`."""
        self.method(sequence, **random.choice(_examples(self.arguments, number)))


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
