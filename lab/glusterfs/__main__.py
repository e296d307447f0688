"""`make source`, `make rebuild` and `make series`: see sidecar/glusterfs/patches/README.md."""

from __future__ import annotations

import argparse
import shlex
import sys
from functools import partial
from typing import Final

from lab import images, rootfs
from lab.errors import LabError
from lab.glusterfs import builder
from lab.glusterfs.worktree import Worktree
from lab.paths import CHECKOUT
from lab.tools import programs

PLACE: Final = CHECKOUT / "build"
TREE: Final = Worktree(PLACE / "glusterfs")
say = partial(print, file=sys.stderr, flush=True)


def _prepare() -> None:
    if TREE.exists():
        TREE.resume()
    else:
        TREE.create(builder.toolchain(say) / "src")


def source() -> None:
    _prepare()
    say(f"{TREE.folder} has Debian's source at the tag `stock`, and a commit for each patch")


def rebuild() -> None:
    _prepare()
    say(
        "compiling what has changed" if (PLACE / "objects").exists() else "compiling all, which takes minutes"
    )
    package = builder.build(TREE, PLACE, say)
    rootfs.of(images.obtain(programs.pause(say), say, package))
    say("tests and `make up` use this build after:")
    print(f"export {images.OTHER_BUILD}={shlex.quote(str(package))}")


def series() -> None:
    if not TREE.exists():
        raise LabError(f"{TREE.folder} is no work tree: `make source` makes it")
    before = {file.name for file in TREE.patches.glob("*.patch")}
    after = {patch.name for patch in TREE.export()}
    for name in sorted(before ^ after):
        say(f"{'added' if name in after else 'dropped'} {name}")
    say(f"{TREE.patches} has {len(after)} patches")


def main() -> int:
    commands = {command.__name__: command for command in (source, rebuild, series)}
    parser = argparse.ArgumentParser(prog="lab.glusterfs", description=__doc__)
    parser.add_argument("command", choices=commands)
    try:
        commands[parser.parse_args().command]()
    except LabError as error:
        say(f"lab: {error}")
        return 1
    except KeyboardInterrupt:
        say("lab: interrupted; the same command goes on from here")
        return 130
    return 0


if __name__ == "__main__":
    sys.exit(main())
