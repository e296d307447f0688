"""The file systems that the benchmark compares us with, in cached folders. None is installed on the host."""

from __future__ import annotations

import shutil
from pathlib import Path
from typing import Final

from lab import stock
from lab.errors import LabError
from lab.run import run
from lab.tools import cache, debian
from lab.trees import work_folder

MOOSEFS: Final = "fuse3,tini,moosefs-chunkserver,moosefs-client,moosefs-master"
CEPH: Final = "fuse3,tini,ceph-fuse,ceph-mds,ceph-mon,ceph-osd"
SEAWEEDFS: Final = "seaweedfs=4.18"
"""The package of conda-forge. Debian has none."""


def moosefs() -> Path:
    """Returns a root folder with Debian's MooseFS; builds it once. Raises LabError."""
    return _debian("moosefs", MOOSEFS)


def ceph() -> Path:
    """Returns a root folder with Debian's Ceph; builds it once. Raises LabError."""
    return _debian("ceph", CEPH)


def weed() -> Path:
    """Returns SeaweedFS's one program, from the PATH or else from conda-forge. Raises LabError."""
    if found := shutil.which("weed"):
        return Path(found)
    return cache.obtain(cache.folder("seaweedfs", SEAWEEDFS), _download_weed) / "weed"


def _debian(kind: str, packages: str) -> Path:
    def make(draft: Path) -> None:
        stock.install(draft, packages, debian.SUITE)
        (draft / "etc/hosts").touch()

    return cache.obtain(cache.folder(kind, debian.SUITE, packages), make)


def _download_weed(draft: Path) -> None:
    if not shutil.which("micromamba"):
        raise LabError("neither `weed` nor `micromamba` is on the PATH")
    with work_folder() as work:
        places = (f"--root-prefix={work}/root", f"--prefix={work}/environment")
        source = ("--override-channels", "--channel=conda-forge")
        run(["micromamba", "create", "--yes", "--no-deps", *places, *source, SEAWEEDFS], timeout=900)
        shutil.copy(work / "environment/bin/weed", draft)
