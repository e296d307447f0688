"""Neither luck nor patience passes a test of a cache."""

import pytest

from tests import tries


@pytest.mark.parametrize("outcomes", ["+++++", "-" + "+" * 14, "++++--++-++++-+"])
def test_a_fast_path_may_be_missed_now_and_then(outcomes: str) -> None:
    left = [*outcomes]
    tries.assert_repeatable("fast", lambda: left.pop(0) == "+")
    assert left == []


@pytest.mark.parametrize("outcomes", ["-----", "++-++-++-++-++-"])
def test_a_fifth_miss_fails(outcomes: str) -> None:
    left = [*outcomes]
    with pytest.raises(AssertionError, match="missed too often"):
        tries.assert_repeatable("fast", lambda: left.pop(0) == "+")


def test_a_stale_answer_must_end_within_its_rounds(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(tries, "ROUND_SECONDS", 0)
    tries.await_fresh("new", iter([False] * 8 + [True]).__next__)
    with pytest.raises(AssertionError, match="still stale"):
        tries.await_fresh("new", iter([False] * 9 + [True]).__next__)
