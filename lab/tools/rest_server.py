"""Provides restic's REST server, which Debian 12 and conda-forge lack. Only tests use it."""

from __future__ import annotations

from pathlib import Path
from typing import Final

from lab.tools import cache, go
from lab.tools.programs import QUICK
from lab.tools.progress import Say

PROGRAM: Final = go.Program(
    "rest-server", "v0.14.0", ("github.com/restic/rest-server/cmd/rest-server",), QUICK
)


def ensure(say: Say) -> Path:
    """Raises LabError."""
    return cache.obtain(PROGRAM.folder, lambda draft: go.build(PROGRAM, draft, say)) / PROGRAM.name
