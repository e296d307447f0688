"""Finds out what a source needs of a claim."""

from __future__ import annotations

import os
import stat
import time
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path

from gluster_sidecar.changes.progress import PROGRESS_SECONDS
from gluster_sidecar.claims.meter import NAME_BYTES
from gluster_sidecar.contract.imports import Measured


def measure(top: Path, say: Callable[[str], None]) -> Measured:
    """Skips what it cannot read, which the copy then reports."""
    names, lengths, has_acls, linked, told_at = 0, 0, _has_acl(str(top)), set[int](), time.monotonic()
    for folder, folders, others in os.walk(top):
        for path in (f"{folder}/{name}" for name in (*folders, *others)):
            with suppress(OSError):
                entry = os.lstat(path)
                names += 1
                if stat.S_ISREG(entry.st_mode) and entry.st_ino not in linked:
                    lengths += entry.st_size
                    if entry.st_nlink > 1:
                        linked.add(entry.st_ino)
                has_acls = has_acls or _has_acl(path)
            if time.monotonic() - told_at > PROGRESS_SECONDS:
                say(f"Counted {names} files and folders")
                told_at = time.monotonic()
    return Measured(names, lengths + NAME_BYTES * names, has_acls)


def _has_acl(path: str) -> bool:
    for kind in ("access", "default"):
        with suppress(OSError):
            return bool(os.getxattr(path, f"system.posix_acl_{kind}", follow_symlinks=False))
    return False
