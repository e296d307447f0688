"""The files of earlier releases, for the tests of upgrades and of old programs."""

from __future__ import annotations

from pathlib import Path

import pytest

from lab import releases


def source(release: str) -> Path:
    """Skips the test in a checkout without the history, such as a shallow clone."""
    try:
        return releases.source(release)
    except releases.NotInHistory as error:
        pytest.skip(str(error))
