"""The files of earlier releases, for the tests of upgrades and of old programs."""

from __future__ import annotations

import os
from pathlib import Path

import pytest

from lab import releases


def source(release: str) -> Path:
    """Skips the test in a checkout without the history, such as a shallow clone. In CI it fails."""
    try:
        return releases.source(release)
    except releases.NotInHistory as error:
        if os.environ.get("CI", "").lower() not in ("", "0", "false"):
            pytest.fail(str(error), pytrace=False)
        pytest.skip(str(error))
