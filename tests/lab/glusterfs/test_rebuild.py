"""The build of GlusterFS on real parts: Debian's archive, the compiler and the image."""

import re
import shutil

import pytest

from lab import images, rootfs
from lab.errors import LabError
from lab.glusterfs import builder, series
from lab.glusterfs.worktree import Worktree
from lab.tools import cache, programs

pytestmark = [pytest.mark.lab, pytest.mark.thorough]

FILE = "xlators/performance/md-cache/src/md-cache.c"
PINS = dict(
    re.findall(r"^ARG GLUSTERFS_(\w+)=(.*)", (images.SIDECAR / "Dockerfile").read_text(), re.MULTILINE)
)


@pytest.mark.parametrize(
    ("version", "sha256", "said"),
    [
        (
            "11.1-1",
            PINS["SHA256"],
            "no longer has: .* GLUSTERFS_VERSION={VERSION} and GLUSTERFS_SHA256={SHA256}",
        ),
        (PINS["VERSION"], "0" * 64, "GLUSTERFS_SHA256 is 0+, but the .dsc of {VERSION} has {SHA256}"),
    ],
    ids=["superseded", "altered"],
)
def test_another_source_than_the_pinned_one_is_refused(version, sha256, said):
    with pytest.raises(LabError):
        builder.toolchain(print, f"RUN sh /usr/local/bin/fetch-glusterfs {version} {sha256} /other\n")
    log = max(cache.logs().glob("image-*toolchain-more*"), key=lambda file: file.stat().st_mtime).read_text()
    assert re.search(f"^fetch-glusterfs: .*{said.format(**PINS)}", log, re.MULTILINE)


def test_each_patch_compiles_on_those_before_it(tmp_path):
    """A last patch calls an unknown function, to show that the compiler looks."""
    diff = f"--- a/{FILE}\n+++ b/{FILE}\n@@ -0,0 +1 @@\n+int early(void) {{ return later(); }}\n"
    with pytest.raises(LabError, match=r"^early\.patch: .*implicit declaration of function .later"):
        builder.check_series([*series.read(), series.Patch("early.patch", "", diff)], tmp_path, print)


def test_an_edit_reaches_the_image_unless_the_compiler_warns(tmp_path):
    shutil.copytree(series.PATCHES, tmp_path / "patches")
    tree = Worktree(tmp_path / "glusterfs", tmp_path / "patches")
    tree.create(builder.toolchain(print) / "src")
    builder.build(tree, tmp_path, print)
    assert tree.export() == series.read(), "the series is not refreshed: run `make source` and `make series`"

    original = (tree.folder / FILE).read_text()
    (tree.folder / FILE).write_text(f"{original}static int unused;\n")
    for _ in range(2):
        with pytest.raises(LabError, match=r"md-cache\.c:\d+:\d+: warning: .unused."):
            builder.build(tree, tmp_path, print)

    (tree.folder / FILE).write_text(original.replace("Time period after which", "An edit after which"))
    package = builder.build(tree, tmp_path, print)
    assert re.findall(r"CC +(\S+)", (tmp_path / "build.log").read_text()) == ["md-cache.lo"]
    (module,) = rootfs.of(images.obtain(programs.pause(print), print, package)).glob("usr/lib/**/md-cache.so")
    assert b"An edit after which" in module.read_bytes()

    symbols = [
        file for file in tmp_path.glob("out/debug/.build-id/*/*") if b"mdc_lookup" in file.read_bytes()
    ]
    assert [bytes.fromhex(file.parent.name + file.stem) in module.read_bytes() for file in symbols] == [True]
