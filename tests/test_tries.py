"""Neither luck nor patience passes a test of a cache."""

from itertools import cycle

import pytest

from tests import tries


def test_a_fast_path_may_be_missed_but_must_not_be_rare() -> None:
    tries.assert_repeatable("fast", iter([True, False, True, True, True]).__next__)
    with pytest.raises(AssertionError, match="never 3 times in a row"):
        tries.assert_repeatable("fast", cycle([True, True, False]).__next__)


def test_a_stale_answer_must_end_within_its_rounds(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(tries, "ROUND_SECONDS", 0)
    tries.await_fresh("new", iter([False] * 8 + [True]).__next__)
    with pytest.raises(AssertionError, match="still stale"):
        tries.await_fresh("new", iter([False] * 9 + [True]).__next__)
