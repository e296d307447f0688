"""The applications' files. Each write has contents of its own, a *version*, which can be found anywhere."""

import os
import re
import shutil
import time
from contextlib import suppress
from functools import lru_cache
from typing import NamedTuple

from gluster_sidecar.contract.claims import FOLDER

SMALL, LARGE = 3000, 1 << 20
IMPORT_FOLDER = ".gluster-import"
_TICK_NANOSECONDS = 20_000_000
"""Two changes within one tick of the kernel may leave the same ctime."""
_HEADER = re.compile(rb"version (\d+) of (\d+) bytes\n")


def contents(version, size):
    line = f"version {version} of {size} bytes\n".encode()
    return (line * (size // len(line) + 1))[:size]


def tree(top, without=(FOLDER, IMPORT_FOLDER)):
    """Returns for each path the number of its version, or `folder`, `link` or `other`."""
    entries = {}
    with suppress(FileNotFoundError):
        for entry in list(os.scandir(top)):
            if entry.name in without:
                continue
            if entry.is_symlink():
                entries[entry.name] = "link"
            elif entry.is_dir():
                entries[entry.name] = "folder"
                entries |= {f"{entry.name}/{path}": kind for path, kind in tree(entry, without).items()}
            else:
                entries[entry.name] = _version(entry)
    return entries


def versions(entries):
    return {version for version in entries.values() if isinstance(version, int)}


def _version(entry):
    status = entry.stat()
    is_settled = time.time_ns() - status.st_ctime_ns > _TICK_NANOSECONDS
    return (_read_version if is_settled else _read_version.__wrapped__)(
        entry.path, status.st_ino, status.st_ctime_ns
    )


@lru_cache(10_000)
def _read_version(path, *_stamp):
    with open(path, "rb") as file:
        if not (header := _HEADER.fullmatch(file.readline(100))):
            return "other"
        expected = header[0] * 2000
        while piece := file.read(len(expected)):
            if not expected.startswith(piece):
                return "other"
        return int(header[1]) if file.tell() == int(header[2]) else "other"


class Edit(NamedTuple):
    kind: str
    path: str
    origin: str = ""
    """Of a rename or a link."""

    def apply(self, top, version):
        """Removes what is in the way, so files and folders take each other's places. Raises OSError."""
        path, origin = top / self.path, top / self.origin
        if path.parent.is_symlink() or not path.parent.is_dir():
            _remove(path.parent)
            path.parent.mkdir()
        is_file = path.is_file() and not path.is_symlink()
        if self.kind == "rewrite-unseen" and is_file:
            before = path.stat()
            path.write_bytes(contents(version, before.st_size))
            os.utime(path, ns=(before.st_atime_ns, before.st_mtime_ns))
            return
        if not (is_file and self.kind == "write"):
            _remove(path)
        if self.kind == "rename":
            origin.rename(path)
        elif self.kind == "link":
            os.link(origin, path, follow_symlinks=False)
        elif self.kind == "symlink":
            path.symlink_to(self.origin)
        elif self.kind != "delete":
            path.write_bytes(contents(version, LARGE if self.kind == "write-large" else SMALL))


def _remove(path):
    if path.is_dir() and not path.is_symlink():
        shutil.rmtree(path)
    else:
        path.unlink(missing_ok=True)
