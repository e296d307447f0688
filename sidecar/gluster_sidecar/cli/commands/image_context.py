"""`kubectl gluster image-context`: the files that the image is built from, as a tar archive."""

from __future__ import annotations

import argparse
import io
import sys
import tarfile
from collections.abc import Iterator
from pathlib import Path
from typing import BinaryIO, Final

from gluster_sidecar.cli.common import Subparsers, UsageError
from gluster_sidecar.common.kube.access import Unavailable

PACKAGE: Final = Path(__file__).resolve().parents[2]
PACKED: Final = PACKAGE / "build_context"
"""Where a wheel has the files that a checkout has beside the package (pyproject.toml)."""
BESIDE: Final = (
    "Dockerfile",
    "glusterfs/src/**/*.[ch]",
    "image/*.py",
    "image/*-glusterfs",
    "glusterfs/patches/series",
    "glusterfs/patches/*.patch",
)


def register(commands: Subparsers) -> None:
    commands.add_parser(
        "image-context",
        help="write the image's build context to standard output, as a tar archive",
        epilog="to build the image: `kubectl gluster image-context | docker build"
        " --platform linux/amd64 -t IMAGE -`",
    )


def execute(_: argparse.Namespace) -> int:
    if sys.stdout.isatty():
        raise UsageError(
            "this writes an archive: add `| docker build --platform linux/amd64 -t IMAGE -`, or `> FILE.tar`"
        )
    write(sys.stdout.buffer)
    return 0


def write(output: BinaryIO) -> None:
    """Writes the same bytes for the same release, wherever it is installed. Raises Unavailable or OSError."""
    files = sorted(_files())
    with tarfile.open(fileobj=output, mode="w|") as archive:
        for name, file in files:
            content, entry = file.read_bytes(), tarfile.TarInfo(name)
            entry.size = len(content)
            archive.addfile(entry, io.BytesIO(content))


def _files() -> Iterator[tuple[str, Path]]:
    root = PACKED if PACKED.is_dir() else PACKAGE.parent
    if not (root / "Dockerfile").exists():
        raise Unavailable("this installation lacks the Dockerfile: install the repository's root with pip")
    for pattern in BESIDE:
        yield from ((file.relative_to(root).as_posix(), file) for file in root.glob(pattern))
    for file in PACKAGE.rglob("*"):
        name = file.relative_to(PACKAGE.parent)
        if file.is_file() and "__pycache__" not in name.parts and PACKED not in file.parents:
            yield name.as_posix(), file
