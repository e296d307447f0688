"""What a brick holds, entry by entry, in an order that all copies of a set share.

`kubectl gluster scrub` runs this in the container `glusterd` of each node, where the attributes of GlusterFS
can be read:

    python3 -m gluster_sidecar.tools.inventory BRICK QUESTION

QUESTION is an `InventoryRequest` as JSON. It prints an `InventoryPage` as JSON. It changes no file, and it
ignores paths that lead out of the brick.
"""

from __future__ import annotations

import hashlib
import json
import mmap
import os
import stat
import time
from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from typing import Final

from gluster_sidecar.codec import decode
from gluster_sidecar.common.gluster.gfid import ELSEWHERE, MARK, gfid_at, is_internal
from gluster_sidecar.common.gluster.suspects import suspect
from gluster_sidecar.contract.scrub import RATE
from gluster_sidecar.errors import SidecarError

PIECE: Final = 256 << 20
"""Bytes. A larger file is compared in pieces, so that no request takes long."""
LIST_SECONDS: Final = 15.0
MOST_ENTRIES: Final = 20_000
"""A `InventoryPage` ends when it reaches either limit."""
UNREADABLE: Final = "cannot be read: "
"""The prefix of `InventoryEntry.contents` after a read error."""
_OF_USERS: Final = ("user.", "system.posix_acl_", "security.capability")
"""The extended attributes to compare. Others differ even between identical copies."""
_READ: Final = 1 << 20

Place = tuple[str, int]
"""An absolute path in the volume, and the number of a piece of that file."""


@dataclass(frozen=True, slots=True)
class InventoryEntry:
    """A brick's version of one `Place`."""

    path: str
    piece: int = 0
    entry: str = ""
    """Its kind and GFID; empty if the brick does not have it."""
    attributes: str = ""
    """A digest of mode, owner, extended attributes and link target."""
    contents: str = ""
    """Size and digest, or the read error. Empty on an arbiter and for entries without contents."""
    marked: bool = False
    """Whether the entry or its folder has an AFR mark. Set only in a recheck."""

    @property
    def place(self) -> Place:
        return self.path, self.piece


@dataclass(frozen=True, slots=True)
class InventoryRequest:
    path: str = "/"
    below: bool = True
    """Whether to recurse into a folder."""
    after: Place | None = None
    """The place after which to resume."""
    places: tuple[Place, ...] | None = None
    """For a recheck: the only places to read."""
    contents: bool = True
    """Whether to read files. If not, only their sizes are compared."""
    arbiter: bool = False
    rate: int = RATE
    """The maximum read rate in MB per second."""


@dataclass(frozen=True, slots=True)
class InventoryPage:
    held: tuple[InventoryEntry, ...] = ()
    more: bool = False
    """Whether more entries may follow."""
    error: str = ""
    """The reason for a failure; empty on success."""


@dataclass(slots=True)
class Reader:
    """Reads directly from the disk, leaving the page cache to the volume's users."""

    rate: int
    _began: float = field(default_factory=time.monotonic)
    _bytes: int = 0
    _buffer: mmap.mmap = field(default_factory=lambda: mmap.mmap(-1, _READ))

    def digest(self, place: str, piece: int) -> str:
        """Raises OSError."""
        found, at = hashlib.sha256(), piece * PIECE
        file = os.open(place, os.O_RDONLY | os.O_DIRECT | os.O_NOFOLLOW)
        try:
            while at < (piece + 1) * PIECE and (length := os.preadv(file, [self._buffer], at)):
                found.update(memoryview(self._buffer)[:length])
                at += length
                self._pause(length)
        finally:
            os.close(file)
        return found.hexdigest()[:32]

    def _pause(self, length: int) -> None:
        self._bytes += length
        early = self._bytes / (self.rate * 1e6) - (time.monotonic() - self._began)
        if early > 0:
            time.sleep(early)


@dataclass(slots=True)
class Inventory:
    brick: str
    question: InventoryRequest
    reader: Reader = field(init=False)

    def __post_init__(self) -> None:
        self.reader = Reader(self.question.rate)

    def answer(self) -> InventoryPage:
        if self.question.places is not None:
            return InventoryPage(tuple(self._again(place) for place in self.question.places))
        until, entries = time.monotonic() + LIST_SECONDS, list[InventoryEntry]()
        for held in self._all():
            entries.append(held)
            if len(entries) == MOST_ENTRIES or time.monotonic() > until:
                return InventoryPage(tuple(entries), more=True)
        return InventoryPage(tuple(entries))

    def _all(self) -> Iterator[InventoryEntry]:
        after, top = self.question.after, self.question.path
        if not _is_inside(self.brick, top):
            return
        for path in _paths(self.brick, top, after[0] if after else None) if self.question.below else [top]:
            piece = after[1] + 1 if after and path == after[0] else 0
            while held := self._held((path, piece)):
                yield held
                piece += 1

    def _again(self, place: Place) -> InventoryEntry:
        if not _is_inside(self.brick, place[0]):
            return InventoryEntry(*place)
        entry = self._held(place) or InventoryEntry(*place)
        above = os.path.dirname(place[0])
        if entry.contents and (gfid := gfid_at(self.brick + place[0])):
            with suppress(OSError):
                suspect(self.brick, gfid)  # its checksums may tell which copy is right
        return replace(entry, marked=_is_marked(self.brick + place[0]) or _is_marked(self.brick + above))

    def _held(self, place: Place) -> InventoryEntry | None:
        """Returns None if the brick lacks the place, or has only a link file that points to another set."""
        path, piece = place
        at = self.brick + path
        try:
            seen, names = os.lstat(at), os.listxattr(at, follow_symlinks=False)
            if ELSEWHERE in names or (piece and (not self._reads(seen) or piece * PIECE >= seen.st_size)):
                return None
            entry = f"{stat.S_IFMT(seen.st_mode):o} {gfid_at(at)}"
            counts = [name for name in sorted(names) if name.startswith(_OF_USERS)]
            own = [(name, os.getxattr(at, name, follow_symlinks=False)) for name in counts]
            leads = os.readlink(at) if stat.S_ISLNK(seen.st_mode) else ""
        except (FileNotFoundError, NotADirectoryError):
            return None
        except OSError as error:
            return (
                None if piece else InventoryEntry(path, piece, "?", contents=UNREADABLE + str(error.strerror))
            )
        about = (stat.S_IMODE(seen.st_mode), seen.st_uid, seen.st_gid, seen.st_rdev, leads, own)
        attributes = hashlib.sha256(repr(about).encode(errors="surrogatepass")).hexdigest()[:16]
        return InventoryEntry(path, piece, entry, attributes, self._contents(at, piece, seen))

    def _reads(self, seen: os.stat_result) -> bool:
        return self.question.contents and not self.question.arbiter and stat.S_ISREG(seen.st_mode)

    def _contents(self, at: str, piece: int, seen: os.stat_result) -> str:
        try:
            if self._reads(seen):
                return f"{seen.st_size} {self.reader.digest(at, piece)}"
            if stat.S_ISDIR(seen.st_mode):
                os.listdir(at)
            return str(seen.st_size) if stat.S_ISREG(seen.st_mode) and not self.question.arbiter else ""
        except OSError as error:
            return UNREADABLE + str(error.strerror)


def _paths(brick: str, folder: str, after: str | None) -> Iterator[str]:
    """Yields the paths of a folder and everything below it: each folder before its contents, names sorted. If
    `after` is given, starts with that path."""
    to_come = [folder]
    if after is not None and after != folder:
        to_come, above = [], folder
        for name in after[len(folder.rstrip("/")) + 1 :].split("/"):
            to_come += [path for path in _below(brick, above) if path > _join(above, name)]
            above = _join(above, name)
            if not _is_inside(brick, above):
                break
        else:
            to_come.append(above)
    while to_come:
        yield (path := to_come.pop())
        to_come += _below(brick, path)


def _is_inside(brick: str, path: str) -> bool:
    """Whether the path reaches its entry from the brick without `..` and without a symbolic link."""
    folder, name = os.path.split(brick + path)
    return path.startswith("/") and name != ".." and os.path.realpath(folder) == folder


def _below(brick: str, folder: str) -> list[str]:
    """Returns the paths in a folder, in reverse order."""
    try:
        if stat.S_ISDIR(os.lstat(brick + folder).st_mode):
            names = sorted(os.listdir(brick + folder), reverse=True)
            return [path for name in names if not is_internal(path := _join(folder, name))]
    except OSError:
        pass  # deleted meanwhile, or unreadable, which `InventoryEntry.contents` reports
    return []


def _join(folder: str, name: str) -> str:
    return f"{folder.rstrip('/')}/{name}"


def _is_marked(at: str) -> bool:
    try:
        names = [name for name in os.listxattr(at, follow_symlinks=False) if name.startswith(MARK)]
        return any(any(os.getxattr(at, name, follow_symlinks=False)) for name in names)
    except OSError:
        return False  # it is not there


def main(words: Sequence[str]) -> InventoryPage:
    try:
        brick, question = words
        return Inventory(os.path.realpath(brick), decode(InventoryRequest, json.loads(question))).answer()
    except (SidecarError, OSError, ValueError) as error:
        return InventoryPage(error=str(error))
