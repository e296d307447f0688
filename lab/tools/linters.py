"""Provides shellcheck and actionlint. Only tests use them."""

from __future__ import annotations

from pathlib import Path
from typing import Final

from lab.tools import apt, cache, conda, go
from lab.tools.programs import QUICK
from lab.tools.progress import Say

ACTIONLINT: Final = go.Program("actionlint", "1.7.12", ("github.com/rhysd/actionlint/cmd/actionlint",), QUICK)
PACKAGES: Final = (f"actionlint={ACTIONLINT.version}", "shellcheck=0.11.0")


def ensure(say: Say) -> Path:
    """Returns a folder with both: from conda-forge, or else from Debian and Go modules. Raises LabError."""

    def fetch(draft: Path) -> None:
        if not conda.fetch(PACKAGES, ("actionlint", "shellcheck"), draft, say):
            apt.unpack("shellcheck", "shellcheck", draft, say)
            go.build(ACTIONLINT, draft, say)

    return cache.obtain(cache.folder("linters", *PACKAGES, *ACTIONLINT.pins()), fetch)
