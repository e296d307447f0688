"""How chaos finishes a `pulumi up` that it has killed."""

from __future__ import annotations

from pathlib import Path
from unittest.mock import Mock

import pytest

from chaos import updates
from lab import stack
from lab.errors import LabError, TimedOut


def test_an_up_that_never_ends_is_reported_instead_of_its_lock(monkeypatch: pytest.MonkeyPatch) -> None:
    answers = ["canceled", TimedOut("not done after 1800 s"), LabError("the stack is locked")]
    monkeypatch.setattr(updates, "run", Mock(side_effect=answers))
    monkeypatch.setattr(stack, "environment", lambda lab: {})
    with pytest.raises(LabError, match="not done"):
        updates.Updates(Mock(), Path(), Path())._finish()
