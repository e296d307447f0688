"""Unpacks the product's image into a folder, for tests that run its programs without a container.

Tests in network namespaces thus run exactly the glusterd that is shipped, regardless of the host's Debian
version, and nothing needs to be installed.
"""

from __future__ import annotations

import json
import sys
import tarfile
from pathlib import Path
from typing import Final

from lab import images
from lab import tools as lab_tools
from lab.tools import Tools, cache
from lab.tools.progress import Say
from lab.trees import remove_tree

_WHITEOUT: Final = ".wh."
"""The prefix of a layer entry that deletes a path of an earlier layer (OCI image layer specification)."""
_OPAQUE: Final = ".wh..wh..opq"
"""An entry that deletes everything that earlier layers put in its folder."""


def ensure(tools: Tools, say: Say) -> Path:
    """Returns a folder with the image's file system, which stays as long as this process lives. Do not write
    to it; mount an overlay on top."""
    return of(images.ensure(tools, say))


def of(image: images.Images) -> Path:
    """Like `ensure`, for an image that is built."""
    target = cache.folder("rootfs", image.archive.parent.name)
    return cache.hold(cache.obtain(target, lambda draft: unpack(image.archive, draft), keep_seconds=600))


def image() -> Path:
    """Like `ensure`, but obtains the tools first and reports progress on standard error. Raises LabError."""

    def say(line: str) -> None:
        print(line, file=sys.stderr, flush=True)

    return ensure(lab_tools.ensure(say), say)


def unpack(archive: Path, target: Path) -> None:
    """Unpacks the layers of a docker archive, one over the other."""
    with tarfile.open(archive) as outer:
        manifest = outer.extractfile("manifest.json")
        assert manifest is not None, f"{archive} is no docker archive"
        for name in json.load(manifest)[0]["Layers"]:
            layer = outer.extractfile(name)
            assert layer is not None, f"{archive} lacks its layer {name}"
            with tarfile.open(fileobj=layer) as inner:
                _apply(inner, target)


def _apply(layer: tarfile.TarFile, target: Path) -> None:
    # Our own image is trusted. Debian 12's Python 3.11.2 does not support `extract(filter=...)`.
    layer.extraction_filter = lambda member, _: member
    for member in layer:
        place = target / member.name
        if place.name == _OPAQUE:
            for entry in place.parent.iterdir():
                _remove(entry)
        elif place.name.startswith(_WHITEOUT):
            _remove(place.with_name(place.name.removeprefix(_WHITEOUT)))
        else:
            if place.is_symlink() or (place.exists() and not (place.is_dir() and member.isdir())):
                _remove(place)
            layer.extract(member, target, numeric_owner=True)


def _remove(place: Path) -> None:
    if place.is_dir() and not place.is_symlink():
        remove_tree(place)
    else:
        place.unlink(missing_ok=True)
