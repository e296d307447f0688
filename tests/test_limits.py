"""A run can neither hang nor stay green without the tests of earlier releases."""

import os

import pytest

from tests.releases import source


def test_a_test_has_a_timeout(request: pytest.FixtureRequest) -> None:
    is_overridden = "PYTEST_TIMEOUT" in os.environ or request.config.getoption("timeout") is not None
    assert bool(request.node.get_closest_marker("timeout")) != is_overridden


@pytest.mark.parametrize(
    ("ci", "outcome"), [("true", "Failed"), ("1", "Failed"), ("", "Skipped"), ("False", "Skipped")]
)
def test_a_missing_release_fails_only_in_ci(monkeypatch: pytest.MonkeyPatch, ci: str, outcome: str) -> None:
    monkeypatch.setenv("CI", ci)
    with pytest.raises((pytest.fail.Exception, pytest.skip.Exception), match="--unshallow") as raised:
        source("0" * 40)
    assert raised.typename == outcome
