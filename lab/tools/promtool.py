"""Provides promtool, Prometheus' checker for rules and queries. Only tests use it."""

from __future__ import annotations

import shutil
from pathlib import Path
from typing import Final

from lab.tools import apt, cache
from lab.tools.progress import Say

PACKAGE: Final = "prometheus"


def ensure(say: Say) -> Path:
    """Returns promtool from the PATH, or unpacks Debian's into the cache (installing would start a server).

    Raises LabError if it is unavailable.
    """
    found = shutil.which("promtool")
    if found:
        return Path(found)
    return (
        cache.obtain(
            cache.folder("promtool", PACKAGE), lambda draft: apt.unpack(PACKAGE, "promtool", draft, say)
        )
        / "promtool"
    )
