"""Images with GlusterFS as Debian ships it, without this project's patches."""

from __future__ import annotations

import tempfile
from pathlib import Path
from typing import Final

from lab.run import run
from lab.tools import cache, debian
from lab.trees import OWN_MOUNTS

PACKAGES: Final = (
    "attr,fuse3,glusterfs-client,glusterfs-server,nftables,openssl,procps,tini,"
    "python3,python3-cryptography,python3-prometheus-client"
)
AS_IN_THE_DOCKERFILE: Final = """set -e
cd "$1"
rm -f usr/lib/*/glusterfs/gsyncd var/lib/glusterd/glusterd.info
mkdir -p usr/share/gluster-stack usr/lib/python3/dist-packages/gluster_sidecar
cp -a var/lib/glusterd usr/share/gluster-stack/glusterd.d
touch etc/hosts
"""


def rootfs() -> Path:
    """Returns the image with Debian's GlusterFS as a folder; builds it once. Raises LabError."""
    pins = (debian.SUITE, PACKAGES, AS_IN_THE_DOCKERFILE)
    hook = f"--customize-hook={AS_IN_THE_DOCKERFILE}"
    return cache.obtain(
        cache.folder("stock", *pins), lambda draft: install(draft, PACKAGES, debian.SUITE, hook)
    )


def extracted(name: str, packages: str, suite: str = debian.SUITE) -> Path:
    """Returns a cached folder with the files of these packages and their dependencies. Raises LabError."""

    def extract(draft: Path) -> None:
        install(draft, packages, suite, "--variant=extract")

    return cache.hold(cache.obtain(cache.folder(name, suite, packages), extract))


def install(draft: Path, packages: str, suite: str, *more: str) -> None:
    """Fills the folder with that Debian release and these packages. `more` goes to mmdebstrap."""
    sources = [line.replace(f" {debian.SUITE}", f" {suite}") for line in debian.sources()]
    with tempfile.NamedTemporaryFile("w") as settings:
        settings.write(debian.settings())
        settings.flush()
        options = (f"--aptopt={settings.name}", f"--include={packages}", *debian.OPTIONS, *more)
        run([*OWN_MOUNTS, "mmdebstrap", *debian.trust(), *options, suite, str(draft), *sources], timeout=1800)
