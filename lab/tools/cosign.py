"""Provides cosign, for the test of a release."""

from __future__ import annotations

import shutil
from pathlib import Path
from typing import Final

from lab.errors import LabError
from lab.tools import cache, conda
from lab.tools.progress import Say

PACKAGE: Final = "cosign=3.0.4"


def ensure(say: Say) -> Path:
    """Returns the one on the PATH, or conda-forge's. Raises LabError."""

    def fetch(draft: Path) -> None:
        if not conda.fetch([PACKAGE], ["cosign"], draft, say):
            raise LabError("cosign is missing: put cosign 3 or micromamba on the PATH")

    return Path(shutil.which("cosign") or cache.obtain(cache.folder("cosign", PACKAGE), fetch) / "cosign")
