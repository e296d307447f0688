"""The lab deletes nothing through a mount, and its builds leave none behind."""

from __future__ import annotations

import re
import subprocess
import sys
from pathlib import Path

import pytest

from lab import stock
from lab.paths import CHECKOUT
from lab.tools import debian
from lab.tools.buildah import Store
from lab.trees import OWN_MOUNTS, mounts_in

OBTAIN = "import sys, pathlib, lab.tools.cache as c; c.obtain(pathlib.Path(sys.argv[1]), print)"
MOUNT_IN_WORK_FOLDER = """
import pathlib, subprocess, sys, lab.trees
source = pathlib.Path(sys.argv[1])
with lab.trees.work_folder(source.parent) as work:
    (work / "point").mkdir()
    subprocess.run(["mount", "--bind", source, work / "point"], check=True)
"""


@pytest.mark.lab
@pytest.mark.thorough
def test_the_draft_of_a_killed_build_is_not_removed_through_its_mounts(tmp_path: Path) -> None:
    precious, point = tmp_path / "precious", tmp_path / "image-1.new/dev/a folder"
    point.mkdir(parents=True)
    precious.mkdir()
    (precious / "file").touch()
    script = 'mount --bind "$1" "$2" && exec "$3" -c "$4" "$5"'
    words = map(str, (precious, point, sys.executable, OBTAIN, tmp_path / "image-1"))
    env = {"PYTHONPATH": str(CHECKOUT), "XDG_CACHE_HOME": str(tmp_path), "PATH": "/usr/bin:/bin"}
    done = subprocess.run(
        [*OWN_MOUNTS, "sh", "-c", script, "sh", *words], env=env, capture_output=True, text=True
    )
    assert (precious / "file").exists()
    assert f"because {point} is a mount" in done.stderr
    assert mounts_in(tmp_path) == [], "the mount has ended with its program"


def test_buildah_has_mounts_of_its_own(tmp_path: Path) -> None:
    assert tuple(Store(tmp_path).buildah("build")[: len(OWN_MOUNTS)]) == OWN_MOUNTS


def test_the_stock_image_is_built_with_mounts_of_its_own(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """mmdebstrap mounts the host's /dev/shm into its target, which here is the draft itself."""
    started = list[list[str]]()
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path))
    monkeypatch.setattr(debian, "sources", list)
    monkeypatch.setattr(debian, "settings", str)
    monkeypatch.setattr(stock, "run", lambda argv, timeout: started.append(argv))
    stock.rootfs()
    assert [argv[: len(OWN_MOUNTS) + 1] for argv in started] == [[*OWN_MOUNTS, "mmdebstrap"]]


def test_one_function_removes_the_labs_folders() -> None:
    # The provider's stand-in is a program of its own, whose folder holds only certificates.
    files = (file for file in (CHECKOUT / "lab").rglob("*.py") if "pulumi_kubernetes" not in file.parts)
    removing = [file.name for file in files if re.search("rmtree|TemporaryDirectory", file.read_text())]
    assert removing == ["trees.py"]


@pytest.mark.lab
@pytest.mark.thorough
def test_a_work_folder_is_not_removed_through_its_mounts(tmp_path: Path) -> None:
    (precious := tmp_path / "precious").mkdir()
    (precious / "file").touch()
    command = [*OWN_MOUNTS, sys.executable, "-c", MOUNT_IN_WORK_FOLDER, str(precious)]
    done = subprocess.run(command, cwd=CHECKOUT, capture_output=True, text=True)
    assert (precious / "file").exists()
    assert "is a mount" in done.stderr
