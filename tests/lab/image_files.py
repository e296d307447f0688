"""Reads an image from a docker archive without a runtime: its settings, and the files a container sees."""

from __future__ import annotations

import json
import tarfile
from collections.abc import Iterator
from pathlib import Path
from typing import IO, Any, Final

WHITEOUT: Final = ".wh."
"""The prefix of an entry that deletes the named path from lower layers."""
OPAQUE: Final = ".wh..wh..opq"
MERGED: Final = ("bin", "sbin", "lib", "lib64")
"""Symlinks to the same-named folders in /usr. dpkg may list a file under the symlink's path."""


class Image:
    def __init__(self, archive: Path) -> None:
        self._outer = tarfile.open(archive)  # noqa: SIM115 - until `close`
        (manifest,) = json.load(self._member("manifest.json"))
        self.settings: dict[str, Any] = json.load(self._member(manifest["Config"]))["config"]
        self._found: dict[str, tuple[tarfile.TarFile, tarfile.TarInfo]] = {}
        for name in manifest["Layers"]:
            self._lay(tarfile.open(fileobj=self._member(name)))  # noqa: SIM115

    def close(self) -> None:
        self._outer.close()

    def _member(self, name: str) -> IO[bytes]:
        file = self._outer.extractfile(name)
        assert file is not None, name
        return file

    def _lay(self, layer: tarfile.TarFile) -> None:
        entries = {member.name.removeprefix("./").strip("/"): member for member in layer.getmembers()}
        gone = [name for name in entries if Path(name).name.startswith(WHITEOUT)]
        for name in gone:
            folder, _, mark = name.rpartition("/")
            removed = folder if mark == OPAQUE else f"{folder}/{mark.removeprefix(WHITEOUT)}".strip("/")
            for old in [path for path in self._found if f"{path}/".startswith(f"{removed}/")]:
                del self._found[old]
        self._found |= {name: (layer, entry) for name, entry in entries.items() if name not in gone}

    def entries(self) -> Iterator[tuple[str, tarfile.TarInfo]]:
        return ((name, entry) for name, (_, entry) in sorted(self._found.items()) if name)

    def files(self) -> Iterator[tuple[str, tarfile.TarInfo]]:
        return ((name, entry) for name, entry in self.entries() if entry.isfile() or entry.islnk())

    def read(self, path: str) -> bytes:
        """The content of a file. Raises KeyError if there is none."""
        first = path.partition("/")[0]
        layer, entry = self._found[f"usr/{path}" if first in MERGED else path]
        file = layer.extractfile(entry)
        if file is None:
            raise KeyError(path)
        return file.read()
