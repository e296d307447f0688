"""The files of earlier releases, for the tests of upgrades and of old programs."""

from __future__ import annotations

import os
import subprocess
from pathlib import Path

import pytest

from lab import releases, rootfs

PACKAGES = "usr/lib/python3/dist-packages"


def source(release: str) -> Path:
    """Skips the test in a checkout without the history, such as a shallow clone. In CI it fails."""
    try:
        return releases.source(release)
    except releases.NotInHistory as error:
        if os.environ.get("CI", "").lower() not in ("", "0", "false"):
            pytest.fail(str(error), pytrace=False)
        pytest.skip(str(error))


def unpack_image(release: str, folder: Path) -> None:
    """Adds today's Python packages, because a pool's machines run today's daemon on any image."""
    rootfs.unpack(releases.image_archive(release, print), folder)
    subprocess.run(["cp", "-a", f"{rootfs.image() / PACKAGES}/.", folder / PACKAGES], check=True)
