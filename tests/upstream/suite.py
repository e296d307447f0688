"""GlusterFS's own regression tests, on the product's build or on Debian's. They come with the source."""

import os
import re
import subprocess
import tarfile
from dataclasses import dataclass
from pathlib import Path

from gluster_sidecar.contract.volume_options import PARALLEL_HEALS

from lab import rootfs
from lab.glusterfs import builder
from lab.tools.progress import DIES_WITH_US
from lab.trees import OWN_MOUNTS

HERE = Path(__file__).parent
CHOSEN = (
    "basic/afr/*.t bugs/replicate/*.t "
    "basic/distribute/*.t bugs/distribute/*.t features/unhashed-auto.t "
    "basic/posix/*.t basic/ctime/*.t basic/acl/*.t bugs/posix/*.t basic/fops-sanity.t basic/hardlink-limit.t "
    "basic/pgfid-feat.t basic/posixonly.t basic/rpc-coverage.t features/nuke.t features/trash.t "
    "bugs/locks/*.t basic/fencing/*.t features/*lock*.t bugs/protocol/*.t "
    "basic/md-cache/*.t bugs/md-cache/*.t bugs/io-cache/*.t basic/nl-cache.t bugs/nl-cache/*.t "
    "basic/quick-read*.t bugs/quick-read/*.t basic/open-behind/*.t bugs/write-behind/*.t bugs/upcall/*.t "
    "features/readdir-ahead.t bugs/readdir-ahead/*.t "
    "basic/fuse/*.t bugs/fuse/*.t basic/mount.t features/fuse-lru-limit.t features/subdir-mount.t"
)
LEFT_OUT = re.compile(
    # Upstream knows that it fails.
    r"^#G_TESTDEF_TEST_STATUS_CENTOS6=(BAD_TEST|KNOWN_ISSUE|NFS_TEST)"
    # It needs block devices, which the isolation withholds.
    r"|SETUP_LOOP|MKFS_LOOP|losetup|setup_lvm|mkfs"
    # It tests what the product does not offer.
    r"|mount_nfs|is_nfs_export|\bdisperse\b|volume bitrot|thin-arbiter\.rc",
    re.MULTILINE,
)
SECONDS = 600
CRASH, UNFINISHED = "crash", "unfinished"
"""Failures besides those of lines."""


@dataclass(frozen=True)
class Build:
    """A build of GlusterFS, and the options that each volume gets on it."""

    tools: Path
    files: Path
    options: dict[str, str]

    def failures(self, test, folder):
        """Runs the test, and returns the numbers of its failed lines. Its logs stay in `folder`."""
        folder.mkdir(parents=True)
        alone = (*DIES_WITH_US, *OWN_MOUNTS, "--net", "--uts", "--ipc", "--pid", "--kill-child")
        command = [*alone, "sh", HERE / "isolate.sh", self.tools, self.files, folder, f"tests/{test}"]
        options = {"VOLUME_OPTIONS": "", "HEAL_OPTIONS": ""}
        for key, value in self.options.items():
            options["HEAL_OPTIONS" if key in PARALLEL_HEALS else "VOLUME_OPTIONS"] += f" {key} {value}"
        with (
            (folder / "output").open("a") as output,
            subprocess.Popen(
                command,
                stdin=subprocess.DEVNULL,
                stdout=output,
                stderr=output,
                env=os.environ | options,
            ) as process,
        ):
            try:
                process.wait(SECONDS)
            except subprocess.TimeoutExpired:
                process.kill()
        crashed = any(b"\nsignal received: " in log.read_bytes() for log in folder.glob("logs/**/*.log"))
        return failed_lines((folder / "output").read_text(errors="replace")) | ({CRASH} if crashed else set())


def failed_lines(output):
    """Reads a test's output, which is TAP with line numbers.

    >>> sorted(failed_lines("1..3\\nok   1 [ 1/ 2] <  7> 'a'\\nnot ok   2 [ 1/ 2] <  9> 'b' -> ''"))
    ['9', 'unfinished']
    """
    planned = re.search(r"^1\.\.(\d+)$", output, re.MULTILINE)
    assert planned, f"the test did not begin: {output[-500:]}"
    results = re.findall(r"(not )?ok +\d+ \[[^]]*\] < *(\d*)>", output)
    unfinished = {UNFINISHED} if len(results) < int(planned[1]) else set()
    return {line for failed, line in results if failed} | unfinished


def tools():
    """Returns a file system with the suite in /src/tests, and Debian's build in /stock."""
    return builder.toolchain(print, (HERE / "tools.Dockerfile").read_text())


def chosen():
    suite = tools() / "src/tests"
    files = {file for pattern in CHOSEN.split() for file in suite.glob(pattern)}
    return sorted(str(file.relative_to(suite)) for file in files if not LEFT_OUT.search(file.read_text()))


def ours(folder, options):
    """The files of the package in the product's image."""
    image = rootfs.image()
    with tarfile.open(folder / "ours.tar", "w") as archive:
        for name in (image / "var/lib/dpkg/info/glusterfs.list").read_text().splitlines():
            archive.add(f"{image}{name}", name.lstrip("/"), recursive=False)
    return Build(tools(), folder / "ours.tar", options)


def stock(folder, options):
    with tarfile.open(folder / "stock.tar", "w") as archive:
        archive.add(tools() / "stock", ".")
    known = {key: value for key, value in options.items() if key != "storage.sync-metadata"}
    return Build(tools(), folder / "stock.tar", known)
