"""Compiles a work tree as the Dockerfile does, in its stage `source`, but keeps the objects."""

from __future__ import annotations

import re
import shutil
import subprocess
from collections.abc import Collection, Mapping, Sequence
from pathlib import Path
from typing import Final

from lab import images, rootfs
from lab.errors import LabError
from lab.glusterfs import order, sources
from lab.glusterfs.series import Patch
from lab.glusterfs.worktree import Worktree
from lab.run import run
from lab.tools import apt, cache, debian
from lab.tools.progress import DIES_WITH_US, Say
from lab.trees import OWN_MOUNTS, work_folder

SCRIPT: Final = images.SIDECAR / "image/build-glusterfs"
SANITIZER: Final = ("--enable-asan",)
"""Options of configure. The script builds without memory pools, which would hide a use after release."""
_ENTER: Final = """set -e
root=$1 tree=$2 place=$3 script=$4
shift 4
mount --bind -o ro "$root" "$root"
mount --bind "$tree" "$root/src"
mount --bind "$place/objects" "$root/build"
mount --bind "$place/out" "$root/out"
mount --rbind /dev "$root/dev"
mount -t proc proc "$root/proc"
mount -t tmpfs tmpfs "$root/tmp"
cp "$script" "$root/tmp/build"
exec env -i PATH=/usr/sbin:/usr/bin chroot "$root" sh /tmp/build "$@"
"""
_WARNING: Final = re.compile(r"^/src/(\S+?):(\d+):\d+: warning: .*?(?:\[-W([^]]+)\])?$", re.MULTILINE)
_IN_STOCK: Final = ("address", "deprecated-declarations", "unused-result")
"""The kinds of warnings that Debian's source has in files that we patch."""


def toolchain(say: Say, more: str = "") -> Path:
    """Returns the file system of the Dockerfile's stage `source`, after `more` steps. Raises LabError."""
    stage = "FROM " + (images.SIDECAR / "Dockerfile").read_text().split("\nFROM ")[1]
    steps = "".join(line for line in stage.splitlines(keepends=True) if not line.startswith("#"))
    kind = "toolchain-more" if more else "toolchain"

    def make(draft: Path) -> None:
        with work_folder(cache.root()) as context:
            shutil.copytree(images.SIDECAR / "image", context / "image")
            (context / "Dockerfile").write_text(steps + more)
            images.build(context, f"{images.PRODUCT}-{kind}", context / "stage.tar", say)
            rootfs.unpack(context / "stage.tar", draft)
        for name in ("build", "out"):
            (draft / name).mkdir()

    apt.ensure(say)
    pins: tuple[cache.Pin, ...] = (steps, more, images.SIDECAR / "image/fetch-glusterfs", *debian.OPTIONS)
    return cache.hold(cache.obtain(cache.folder(kind, *pins), make))


def command(root: Path, source: Path, place: Path, script: Path) -> list[str]:
    """Returns a command that runs the script in a toolchain, without a network and with an empty /tmp.

    `source` is /src there. The folders `objects` and `out` of `place` are /build and /out.
    """
    for name in ("objects", "out"):
        (place / name).mkdir(parents=True, exist_ok=True)
    alone = (*DIES_WITH_US, *OWN_MOUNTS, "unshare", "--net", "--pid", "--kill-child")
    return [*alone, "sh", "-c", _ENTER, "sh", *map(str, (root, source, place, script))]


def _run(script: Path, source: Path, place: Path, say: Say, options: Collection[str] = ()) -> Path:
    """Runs the script in the toolchain, and returns its log. Raises LabError with its first error."""
    arguments = [*command(toolchain(say), source, place, script), *options]
    log = place / "build.log"
    with log.open("w") as output:
        done = subprocess.run(arguments, stdout=output, stderr=output)
    text = log.read_text(errors="replace")
    if done.returncode:
        errors = [line for line in text.splitlines() if "error" in line.lower()]
        raise LabError(f"{(errors or ['the build failed'])[0]} (see {log})")
    return log


def check_series(patches: Sequence[Patch], place: Path, say: Say) -> None:
    """Gives the compiler the C files of each patch as they are after it. Raises LabError."""
    (place / "out").mkdir(parents=True)
    run(["cp", "-a", str(toolchain(say) / "src"), str(place / "source")])
    sources.copy(sources.SOURCES, place / "source", place / "own-files")
    with (place / "out/steps").open("w") as steps:
        for patch in patches:
            (place / "out" / patch.name).write_text(patch.diff)
            print(patch.name, *order.compiled(patch), file=steps)
    _run(Path(__file__).with_name("check-series.sh"), place / "source", place, say)


def build(tree: Worktree, place: Path, say: Say, options: Collection[str] = ()) -> Path:
    """Compiles what has changed since the last build in `place`, and returns the package.

    Raises LabError if that fails, or if the compiler has a new warning.
    """
    log = _run(SCRIPT, tree.folder, place, say, options)
    if warned := warnings(log.read_text(errors="replace"), tree.changed_lines()):
        for file, _ in warned:
            (tree.folder / file).touch()  # or the next build would not compile it, and so pass
        raise LabError(f"{warned[0][1]} (see {log})")
    return place / "out/glusterfs.deb"


def warnings(log: str, changed: Mapping[str, Collection[int]]) -> list[tuple[str, str]]:
    """Returns the compiler's warnings that the `changed` lines may have caused, each with its file.

    >>> log = "/src/a.c:1:2: warning: x [-Wunused-result]\\n/src/b.c:3:4: warning: y [-Wunused-variable]"
    >>> [[file for file, _ in warnings(log, {"a.c": [line], "b.c": [line]})] for line in (1, 2)]
    [['a.c', 'b.c'], ['b.c']]
    """
    return [
        (found[1], found[0])
        for found in _WARNING.finditer(log)
        if found[1] in changed and (int(found[2]) in changed[found[1]] or found[3] not in _IN_STOCK)
    ]


def sanitized(say: Say) -> Path:
    """Returns a package of the series with AddressSanitizer. Raises LabError."""
    say("GlusterFS with AddressSanitizer: compiling what has changed")
    source = toolchain(say)
    place = cache.obtain(cache.folder("asan", source.name, SCRIPT, *SANITIZER), lambda _: None)
    kept = Worktree(place / "source")
    with cache.locked(place), work_folder(cache.root()) as work:
        fresh = Worktree(work / "source")
        fresh.create(source / "src")
        if kept.exists():  # git touches only the files that differ
            kept.git("fetch", str(fresh.folder))
            kept.git("reset", "--hard", "FETCH_HEAD")
            kept.copy_own_files()
        else:
            fresh.folder.rename(kept.folder)
        return build(kept, place, say, SANITIZER)
