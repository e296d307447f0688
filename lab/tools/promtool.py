"""Provides promtool, Prometheus' checker for rules and queries. Only tests use it."""

from __future__ import annotations

import shutil
from pathlib import Path
from typing import Final

from lab.run import ok, run
from lab.tools import cache
from lab.tools.progress import Progress, Say

PACKAGE: Final = "prometheus"


def ensure(say: Say) -> Path:
    """Returns promtool from the PATH, or unpacks Debian's into the cache (installing would start a server).

    Raises LabError if it is unavailable.
    """
    found = shutil.which("promtool")
    if found:
        return Path(found)
    return cache.obtain(cache.folder("promtool", PACKAGE), lambda draft: _fetch(draft, say)) / "promtool"


def _fetch(draft: Path, say: Say) -> None:
    progress = Progress("promtool", say)
    fetch = f"cd '{draft}' && apt-get -q download {PACKAGE}"
    if not ok(["sh", "-c", fetch]):
        ok(["apt-get", "-q", "update"])  # a host that never ran an update has no package lists
        run(["sh", "-c", fetch])
    run(["sh", "-c", f"cd '{draft}' && dpkg-deb --fsys-tarfile *.deb | tar -x ./usr/bin/promtool"])
    (draft / "usr/bin/promtool").rename(draft / "promtool")
    (draft / "usr/bin").rmdir()
    (draft / "usr").rmdir()
    for package in draft.glob("*.deb"):
        package.unlink()
    progress.done(f"promtool: fetched from Debian in {progress.elapsed:.0f} s")
