"""Describes one brick's version of an entry, or saves a copy of it beside the brick.

`kubectl gluster split-brain` runs this in a node's `glusterd` container, which can write to the disk and read
its marks:

    python3 -m gluster_sidecar.tools.versions look BRICK SECONDS ENTRY...
    python3 -m gluster_sidecar.tools.versions keep BRICK FOLDER ENTRY

ENTRY is an absolute path in the volume (`/a/b`), or `gfid:` and a GFID. It prints a `VersionsResponse` as
JSON.
"""

from __future__ import annotations

import hashlib
import os
import stat
import time
import uuid
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Final

from gluster_sidecar.common.gluster.gfid import (
    ELSEWHERE,
    gfid_at,
    handle_of,
    is_internal,
    leads_to_a_directory,
)
from gluster_sidecar.common.system import processes
from gluster_sidecar.common.system.disk import usage
from gluster_sidecar.contract.amounts import size
from gluster_sidecar.errors import SidecarError

KEPT: Final = "split-brain"
"""Folder beside the bricks. No sidecar deletes anything there."""
COPY_SECONDS: Final = 3600
MOST_NAMES: Final = 10_000
"""The most names that a folder may have for them to be compared between the copies."""
SPARE: Final = 20
"""A copy must leave 1/SPARE of the disk free, because a full disk would refuse the volume's writes."""
REFLINK: Final = "--reflink=always"
"""Makes `cp` share the blocks between both files, or fail."""
_KINDS: Final = {stat.S_IFREG: "file", stat.S_IFDIR: "folder", stat.S_IFLNK: "symbolic link"}


@dataclass(frozen=True, slots=True)
class Version:
    kind: str
    """`file`, `folder`, `symbolic link`, or `special file`."""
    gfid: str
    size: int
    """Bytes."""
    changed: int
    """When it was modified last, in seconds since 1970."""
    mode: str
    """Permissions, octal."""
    owner: str
    """The user and group ids: `1000:1000`."""
    content: str = ""
    """The sha256 of a file (empty if reading it timed out), or the target of a link."""
    names: Mapping[str, str] | None = None
    """For a folder: the GFID of each name in it; None if there are more than `MOST_NAMES`."""


@dataclass(frozen=True, slots=True)
class VersionsResponse:
    versions: tuple[Version | None, ...] = ()
    """One version per requested entry; None if the brick does not have it."""
    place: str = ""
    """Where the copy is."""
    error: str = ""
    """The reason for a failure; empty on success."""


class SaveError(SidecarError):
    """The copy could not be saved. The message gives the reason."""


def look(brick: str, entry: str, until: float) -> Version | None:
    """Returns the brick's version, if any. Reads contents up to the monotonic time `until`. Raises
    OSError."""
    try:
        place = _place(brick, entry)
        seen = os.lstat(place)
        if ELSEWHERE in os.listxattr(place, follow_symlinks=False):
            return None
        kind = _KINDS.get(stat.S_IFMT(seen.st_mode), "special file")
        content, names = "", None
        if kind == "file":
            content = _sum(place, until)
        elif kind == "symbolic link":
            content = os.readlink(place)
        elif kind == "folder":
            names = _names(place)
        return Version(
            kind,
            gfid_at(place),
            seen.st_size,
            int(seen.st_mtime),
            f"{stat.S_IMODE(seen.st_mode):04o}",
            f"{seen.st_uid}:{seen.st_gid}",
            content,
            names,
        )
    except (FileNotFoundError, NotADirectoryError):
        return None


def keep(brick: str, folder: str, entry: str) -> str:
    """Copies the brick's version of a file into `folder` under `KEPT`, syncs it, and returns its path on the
    disk. Raises SaveError, OSError."""
    place, kept = _place(brick, entry), Path(brick).parent / KEPT / folder
    target = kept / (entry.replace(":", "-") if entry.startswith("gfid:") else entry.strip("/"))
    if target.exists():
        raise SaveError(f"{target} is there already")
    target.parent.mkdir(parents=True, exist_ok=True)
    draft = target.with_name(".draft")
    _copy(place, draft)
    draft.rename(target)
    if not target.is_symlink():
        _sync(target)
    for above in target.parents:
        _sync(above)
        if above == kept.parent.parent:
            break
    return str(target)


def _copy(place: str, draft: Path) -> None:
    command = ("cp", "--no-dereference", "--preserve=mode,ownership,timestamps")
    shared = processes.run([*command, REFLINK, "--", place, str(draft)], COPY_SECONDS)
    if shared.status == 0:
        return  # xfs: the copy uses no space until one of the two files is written
    needed, disk = os.lstat(place).st_blocks * 512, usage(str(draft.parent))
    if disk is None or needed > disk.free - (disk.used + disk.free) // SPARE:
        free = size(disk.free) if disk else "an unknown amount"
        raise SaveError(f"its disk has no room for a copy of {size(needed)}: {free} is free")
    answer = processes.run([*command, "--reflink=never", "--", place, str(draft)], COPY_SECONDS)
    if answer.status != 0:
        draft.unlink(missing_ok=True)
        raise SaveError(answer.errors.strip())


def _sync(path: Path) -> None:
    opened = os.open(path, os.O_RDONLY)
    try:
        os.fsync(opened)
    finally:
        os.close(opened)


def _place(brick: str, entry: str) -> str:
    """Returns an entry's path on the disk. Raises FileNotFoundError if the path goes through a user's
    symbolic link, which could lead out of the brick."""
    if entry.startswith("gfid:"):
        handle = handle_of(brick, str(uuid.UUID(entry.removeprefix("gfid:"))))
        return os.path.realpath(handle) if leads_to_a_directory(handle) else handle
    place = os.path.normpath(f"{os.path.realpath(brick)}/{entry.strip('/')}")
    if entry.strip("/") and os.path.realpath(os.path.dirname(place)) != os.path.dirname(place):
        raise FileNotFoundError(entry)
    return place


def _names(place: str) -> Mapping[str, str] | None:
    names = [name for name in sorted(os.listdir(place)) if not is_internal(f"/{name}")]
    return {name: gfid_at(f"{place}/{name}") for name in names} if len(names) <= MOST_NAMES else None


def _sum(place: str, until: float) -> str:
    found = hashlib.sha256()
    with open(place, "rb") as file:
        while time.monotonic() < until:
            if not (chunk := file.read(1 << 20)):
                return found.hexdigest()
            found.update(chunk)
    return ""


def main(words: Sequence[str]) -> VersionsResponse:
    try:
        match words:
            case ("look", brick, seconds, *entries):
                until = time.monotonic() + float(seconds)
                return VersionsResponse(versions=tuple(look(brick, entry, until) for entry in entries))
            case ("keep", brick, folder, entry):
                return VersionsResponse(place=keep(brick, folder, entry))
    except (SidecarError, OSError, ValueError) as error:
        return VersionsResponse(error=str(error))
    return VersionsResponse(error=f"no such question: {' '.join(words)}")
