"""Copies a folder into a claim with rsync, and turns its failures into one line."""

from __future__ import annotations

import os
import re
import subprocess
import time
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import Final

from gluster_sidecar.contract.amounts import count, size
from gluster_sidecar.errors import SidecarError

PROGRESS_SECONDS: Final = 10.0
SKIPPED: Final = "lost+found"
_FLAGS: Final = (
    *("--archive", "--hard-links", "--acls", "--xattrs", "--sparse", "--numeric-ids", "--fsync"),
    *("--filter=+x user.*", "--filter=-x *", f"--exclude=/{SKIPPED}/"),
    "--modify-window=-1",  # compares nanoseconds too
    "--force",  # a file may have taken the place of a folder
    *("--no-human-readable", "--info=progress2", "--out-format=changed %i %n", "--outbuf=L"),
)
_PROGRESS: Final = re.compile(r"\s*(\d+) +\d+% ")
_VANISHED: Final = 24
_FULL: Final = ("No space left on device", "Disk quota exceeded")
_IN_USE: Final = "stop all that write to the source or the claim, and repeat the command"


class ImportFailed(SidecarError):
    """The text is one line for people."""


@dataclass(slots=True)
class Pass:
    changed: int = 0
    deleted: int = 0
    bytes: int = 0
    first: str = ""
    """The first name that differed."""
    errors: int = 0
    error: str = ""
    """The one that tells the most."""
    status: int = 0

    def note(self, line: str) -> None:
        if progress := _PROGRESS.match(line):
            self.bytes = int(progress[1])
        elif line.startswith("changed "):
            how, _, name = line.removeprefix("changed ").partition(" ")
            self.first = self.first or name.lstrip() or name
            self.deleted += how == "*deleting"
            self.changed += how != "*deleting" and name != "./"
        elif line.startswith("rsync: "):
            self.errors += 1
            if not self.error or any(words in line for words in _FULL):
                self.error = line.removeprefix("rsync: ")


@dataclass(frozen=True, slots=True)
class Copy:
    """Methods raise ImportFailed or OSError."""

    source: Path
    target: Path
    say: Callable[[str], None]
    require_source: Callable[[], None] = lambda: None
    """Raises ImportFailed if the source may show less than it has."""

    def update(self) -> None:
        """For a source that is in use."""
        self.say(f"Copied {_amounts(self._run())}")

    def finish(self) -> None:
        """Makes the target equal to the source."""
        if not {*os.listdir(self.source)} - {SKIPPED} and os.listdir(self.target):
            raise ImportFailed(
                "nothing was deleted: the source is empty and the claim is not, so check SOURCE"
            )
        self.say("Comparing the checksums of all files")
        try:
            if (copied := self._run("--checksum")).status == _VANISHED:
                raise ImportFailed(f"files vanish from the source: {_IN_USE}")
        except ImportFailed as error:
            raise ImportFailed(f"nothing was deleted: {error}") from error
        deleted = self._run("--delete-after").deleted  # rsync deletes nothing after a failed read
        if differing := self._run("--delete", "--dry-run").first:
            raise ImportFailed(f"{differing!r} differs again: {_IN_USE}")
        self.say(f"Copied {_amounts(copied)}, and deleted {deleted}")

    def _run(self, *flags: str) -> Pass:
        command, result = ["rsync", *_FLAGS, *flags, "--", f"{self.source}/", f"{self.target}/"], Pass()
        told_at, pipe = time.monotonic(), subprocess.PIPE
        with subprocess.Popen(command, stdout=pipe, stderr=subprocess.STDOUT, errors="replace") as rsync:
            for line in rsync.stdout or ():
                result.note(line.rstrip("\n"))
                if time.monotonic() - told_at > PROGRESS_SECONDS:
                    self.say(f"{_amounts(result)} so far")
                    told_at = time.monotonic()
        result.status = rsync.returncode
        self.require_source()
        if result.status not in (0, _VANISHED):
            raise ImportFailed(self._cause(result))
        return result

    def _cause(self, result: Pass) -> str:
        if any(words in result.error for words in _FULL):
            return "the claim is full: enlarge it, and repeat the command"
        side, _, error = result.error.partition("] ")
        error = error.replace(f"{self.source}/", "/").replace(f"{self.target}/", "/")
        failed = count(result.errors, "entry", "entries")
        if side == "[sender":
            return f"cannot read {failed} of the source ({error}): let root read all (NFS: no_root_squash)"
        if result.errors:
            return f"{failed} cannot be written ({error or side}): see `kubectl gluster status`"
        return f"rsync has ended with status {result.status}: repeat the command"


def _amounts(result: Pass) -> str:
    return f"{count(result.changed, 'file or folder', 'files and folders')} ({size(result.bytes)})"
