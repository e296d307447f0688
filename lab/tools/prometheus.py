"""Provides the Prometheus server. Only tests use it."""

from __future__ import annotations

from pathlib import Path

from lab.tools import apt, cache
from lab.tools.progress import Say
from lab.tools.promtool import PACKAGE


def ensure(say: Say) -> Path:
    """Unpacks Debian's server into the cache, because installing would start it. Raises LabError."""
    folder = cache.folder("prometheus", PACKAGE)
    return cache.obtain(folder, lambda draft: apt.unpack(PACKAGE, "prometheus", draft, say)) / "prometheus"
