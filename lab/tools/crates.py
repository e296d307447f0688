"""Builds the file system test suites from their Rust crates. Only tests use them."""

from __future__ import annotations

import shutil
from pathlib import Path
from typing import Final

from lab.run import ok
from lab.tools import apt, cache
from lab.tools.progress import Progress, Say, watch

VERSIONS: Final = {"pjdfstest": "0.2.2", "fsx": "0.3.2"}
NEWER_CARGO: Final = "cargo-web"
"""Debian 12's plain cargo is too old for these crates. Debian keeps this one current for its browsers."""


def program(name: str, say: Say) -> Path:
    """Returns that program of `VERSIONS`, and builds it unless it is cached. Raises LabError."""
    return (
        cache.obtain(cache.folder(name, VERSIONS[name]), lambda draft: _build(name, draft, say))
        / "bin"
        / name
    )


def _build(name: str, draft: Path, say: Say) -> None:
    if not shutil.which("cargo"):
        apt.ensure(say, {NEWER_CARGO if ok(["apt-cache", "show", NEWER_CARGO]) else "cargo": ("cargo",)})
    progress = Progress(f"{name} {VERSIONS[name]}", say)
    watch(
        ["cargo", "install", "--locked", name, "--version", VERSIONS[name], "--root", str(draft)],
        progress,
        log=name,
    )
    progress.done(f"{progress.title}: built in {progress.elapsed:.0f} s")
