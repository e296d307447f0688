"""Earlier releases of this project, taken from the git history, for the tests of upgrades."""

from __future__ import annotations

from pathlib import Path
from typing import Final

from lab.errors import LabError
from lab.paths import CHECKOUT
from lab.run import ok, run
from lab.tools import cache

RELEASES: Final = ("860b32d", "c58f555")
"""The commits that were released, the oldest first."""


def source(release: str) -> Path:
    """Returns a cached folder with the release's files. Callers must not change it. Raises LabError."""

    def export(draft: Path) -> None:
        git = ("git", "-C", str(CHECKOUT))
        if not ok([*git, "cat-file", "-e", f"{release}^{{commit}}"]):
            raise LabError(f"{CHECKOUT} lacks the release {release}: `git fetch --unshallow` brings it")
        archive = draft / "release.tar"
        run([*git, "archive", f"--output={archive}", release])
        run(["tar", "--extract", f"--file={archive}", f"--directory={draft}"])
        archive.unlink()

    return cache.obtain(cache.folder(f"release-{release}", release), export)
