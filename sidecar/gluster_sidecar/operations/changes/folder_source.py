"""A folder as the source of a change. rsync copies from it, and its failures become one line."""

from __future__ import annotations

import errno
import os
import re
import subprocess
import tempfile
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from typing import Final

from gluster_sidecar.claims.store import tree
from gluster_sidecar.claims.store.meter import NAME_BYTES
from gluster_sidecar.claims.store.tree import Names
from gluster_sidecar.contract.amounts import count, size

from .change import Portion
from .comparison import LOADED, Action, Comparison
from .entries import Entry, are_equal, link, look, scan
from .errors import FULL, ChangeFailed
from .plan import on_disk
from .progress import Progress

MOST_ENTRIES: Final = 50_000
MOST_BYTES: Final = 4 << 30
"""Of a portion, which is what an interruption wastes."""
_FLAGS: Final = (
    *("--archive", "--hard-links", "--acls", "--xattrs", "--sparse", "--numeric-ids", "--fsync", "--inplace"),
    *("--filter=+x user.*", "--filter=-x *", "--files-from=-", "--from0", "--ignore-missing-args"),
    "--modify-window=-1",  # compares nanoseconds too
    *("--no-human-readable", "--out-format=changed %i %n", "--info=progress2", "--outbuf=L"),
)
_PROGRESS: Final = re.compile(r"\s*(\d+) +\d+% ")
_REPLACED_FOLDER: Final = re.compile(r"rsync: \[sender\] .*: Not a directory \(20\)")
_PARTIAL, _VANISHED = 23, 24
_NO_SPACE, _NO_QUOTA = "No space left on device", "Disk quota exceeded"


@dataclass(slots=True)
class Pass:
    """What one run of rsync has said."""

    changed: int = 0
    bytes: int = 0
    errors: int = 0
    error: str = ""
    """The one that tells the most."""
    status: int = 0
    vanished: int = 0

    def note(self, line: str) -> None:
        if progress := _PROGRESS.match(line):
            self.bytes = int(progress[1])
        elif line.startswith("changed "):
            how, _, name = line.removeprefix("changed ").partition(" ")
            self.changed += how != "*deleting" and name != "./"
        elif _REPLACED_FOLDER.fullmatch(line):
            self.vanished += 1
        elif line.startswith("rsync: "):
            self.errors += 1
            if not self.error or _NO_SPACE in line or _NO_QUOTA in line:
                self.error = line.removeprefix("rsync: ")


@dataclass(frozen=True, slots=True)
class FolderSource:
    top: Path
    target: Path
    progress: Progress
    reads: bool
    """Whether it compares the contents of files that look unchanged."""
    require_whole: Callable[[], None]
    """Raises ChangeFailed if the folder may show less than it has."""
    skipped: Collection[Names] = ()
    below: Names = ()
    """The only path that is concerned."""
    to_read: str = "let root read all (NFS: no_root_squash)"
    """The way out if an entry may not be read."""

    def entries(self) -> Iterator[Entry]:
        try:
            yield from scan(self.top, self.below, self.skipped)
        except PermissionError as error:
            raise ChangeFailed(
                f"cannot read an entry named {error.filename!r} in the source: {self.to_read}"
            ) from error
        self.require_whole()
        if look(self.top, ()) is None:
            raise ChangeFailed("the source has vanished: bring it back, and repeat the command")

    def equals(self, entry: Entry, present: Entry) -> bool:
        try:
            return are_equal((self.top, entry.names), (self.target, present.names), reads=self.reads)
        except PermissionError as error:
            raise ChangeFailed(f"cannot read {entry.path!r} in the source: {self.to_read}") from error

    def portions(self, comparison: Comparison, most_bytes: int) -> Iterator[Portion]:
        """All names of a file are in one portion, so that it is copied once."""
        source, wanted, total, allocated = comparison.source, dict[Names, Entry | None](), 0, 0
        for entry in source.entries(*LOADED):
            if source.link_with(entry, *LOADED) != entry:
                continue
            links, present = source.links(entry, *LOADED), source.link_with(entry, Action.SAME)
            needed = (0 if present else entry.size) + NAME_BYTES * len(links)
            if wanted and (total + needed > min(most_bytes, MOST_BYTES) or len(wanted) >= MOST_ENTRIES):
                yield Portion(allocated, partial(self._load, wanted))
                wanted, total, allocated = {}, 0, 0
            wanted |= {name.names: present for name in links}
            total, allocated = total + needed, allocated + (0 if present else on_disk(entry))
        if wanted:
            yield Portion(allocated, partial(self._load, wanted))

    def _load(self, wanted: Mapping[Names, Entry | None], place: Path) -> Path:
        """`wanted` has, for each path, another name of that file which the PVC has already."""
        loaded = self._copy(
            ["/".join(names[:-1] if present else names) for names, present in wanted.items()], place
        )
        for names, present in wanted.items():
            if present:
                with tree.unless_gone():  # the source is in use
                    link((self.target, present.names), (loaded, names))
        return loaded

    def _copy(self, paths: Sequence[str], place: Path) -> Path:
        # The list is relative to the top's parent, because rsync takes `.` for all entries of the top.
        listed, result = (f"./{self.top.name}/{path}".removesuffix("/") for path in paths), Pass()
        command = ["rsync", *_FLAGS, "--", str(self.top.parent), str(place)]
        with tempfile.TemporaryFile() as names, tempfile.TemporaryFile("w+", errors="replace") as errors:
            names.writelines(os.fsencode(name) + b"\0" for name in (f"./{self.top.name}", *listed))
            names.seek(0)
            with subprocess.Popen(
                command, stdin=names, stdout=subprocess.PIPE, stderr=errors, errors="replace"
            ) as rsync:
                try:
                    for line in rsync.stdout or ():
                        result.note(line.rstrip("\n"))
                        self.progress.now_and_then(
                            f"copied {count(result.changed, 'entry', 'entries')} ({size(result.bytes)})"
                            " of a portion"
                        )
                except BaseException:
                    rsync.terminate()
                    raise
            errors.seek(0)
            for line in errors:
                result.note(line.rstrip("\n"))
        result.status = rsync.returncode
        self.require_whole()
        has_only_vanished = result.status == _PARTIAL and result.vanished and not result.errors
        if result.status not in (0, _VANISHED) and not has_only_vanished:
            raise ChangeFailed(self._cause(result, place / self.top.name))
        return place / self.top.name

    def _cause(self, result: Pass, loaded: Path) -> str:
        for number, words in ((errno.EDQUOT, _NO_QUOTA), (errno.ENOSPC, _NO_SPACE)):
            if words in result.error:
                return FULL[number]
        side, _, error = result.error.partition("] ")
        error = error.replace(f"{loaded}/", "/").replace(f"{self.top}/", "/")
        failed = count(result.errors, "entry", "entries")
        if side == "[sender":
            return f"cannot read {failed} of the source ({error}): {self.to_read}"
        if result.errors:
            return f"{failed} cannot be written ({error or side}): see `kubectl gluster status`"
        return f"rsync has ended with status {result.status}: repeat the command"
