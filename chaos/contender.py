"""Competes with other clients for a few file names and logs each result. Runs in a pod, on plain Python.

    python3 -m chaos.contender FOLDER LOG SEED

Whoever holds the lock reads and rewrites the lock file, through a descriptor that stays open. It also reads
and rewrites a note, which it opens each time. Nothing is synced.

All contenders work in the same folders. Every few seconds they switch to new names, timed by the monotonic
clock that a lab's machines share, so a checker can judge each round separately. The log has one JSON line per
event: `ask` before an operation, `answer` after it. On SIGTERM the contender finishes its operation and
exits.
"""

from __future__ import annotations

import fcntl
import os
import random
import signal
import sys
import time
from contextlib import suppress
from typing import Final, NamedTuple

from chaos.scan import name_of
from chaos.writer import STALE, Log, sync

ROUND_SECONDS: Final = 4
ROUNDS_PER_FOLDER: Final = 16
"""A heal compares all names of a folder. With a single folder, heals would take ever longer in a long run."""
REST: Final = 0.05
"""Seconds between operations, at most."""
REST_AFTER_ERROR: Final = 0.5
"""An operation with an unknown result may take effect at any later time. Many would fit any history."""
NAMES: Final = "abcdefghijkl"
LOCK: Final = "lock"
NOTE: Final = "note"
DIGITS: Final = 10
"""All contents have this length, so that no size betrays a change."""
KINDS: Final = {"make": 4, "take": 2, "drop": 1, "move": 2, "lock": 3}
"""The relative frequency of each operation."""
REFUSED: Final = ("EEXIST", "ENOENT", "EAGAIN")
"""These are valid results, not failures: another contender was faster."""


class Asked(NamedTuple):
    """One operation."""

    number: int
    """Counts a contender's operations."""
    round: int
    kind: str
    """make: creates a file, which must be new. take: renames it to a name that nobody else uses. drop:
    deletes it. move: renames it to another of the names. lock: for writing, without waiting. get: reads a
    number. put: overwrites it with `to`. replace: does so by a rename. unlock: puts, then releases."""
    name: str
    to: str = ""


def number_in(contents: bytes) -> int:
    """Returns 0 for an empty file, and a number that nobody writes for a damaged one.

    >>> [number_in(contents) for contents in (b"", b"        12", bytes(DIGITS))]
    [0, 12, -1]
    """
    return int(contents) if contents.strip().isdigit() else -1 if contents else 0


class Contender:
    def __init__(self, folder: str, log: Log, me: str) -> None:
        self.folder, self.log, self.me = folder, log, me
        self.chance = random.Random(me)
        self.touched: dict[str, float] = {}
        """When this contender last used each name. Its machine may cache that state for a moment."""
        self.opened: tuple[int, int] | None = None
        """A round, and the descriptor of its lock file."""
        self.stopped = False

    def run(self) -> None:
        number, ready = self.log.last(), ""
        while not self.stopped:
            now = int(time.monotonic() // ROUND_SECONDS)
            if (folder := self.folder_of(now)) == ready:
                number = self.tries(number + 1, now)
            elif self.prepares(folder):
                ready = folder
            time.sleep(self.chance.random() * REST)

    def prepares(self, folder: str) -> bool:
        """Creates the folder, and syncs its name so that no power cut removes it. Returns the success."""
        try:
            os.makedirs(folder, exist_ok=True)
            for parent in (self.folder, os.path.dirname(self.folder)):
                sync(parent)
        except OSError:
            time.sleep(REST_AFTER_ERROR)
            return False
        return True

    def tries(self, number: int, now: int) -> int:
        """Tries a random operation. Returns the last operation number that it used."""
        kind = self.chance.choices(list(KINDS), list(KINDS.values()))[0]
        at = time.monotonic()
        fresh = [name for name in NAMES if at - self.touched.get(name, 0) > STALE]
        if kind == "lock" or len(fresh) < 2:
            return self.locks(number, now)
        name, to = self.chance.sample(fresh, 2)
        self.touched |= dict.fromkeys((name, to) if kind == "move" else name, at)
        if kind != "move":
            to = f"{self.me}-{number}" if kind == "take" else ""
        asked = Asked(number, now, kind, name, to)
        self.log.say(ask=asked)
        try:
            inode = self.perform(asked)
        except OSError as error:
            self.failed(error)
        else:
            self.log.say(answer="done", inode=inode)
        return number

    def folder_of(self, now: int) -> str:
        return os.path.join(self.folder, str(now // ROUNDS_PER_FOLDER))

    def path(self, now: int, name: str) -> str:
        return os.path.join(self.folder_of(now), f"{now}-{name}")

    def perform(self, asked: Asked) -> int:
        """Runs the operation. Returns the inode of the created file, or 0. Raises OSError."""
        path = self.path(asked.round, asked.name)
        if asked.kind == "make":
            file = os.open(path, os.O_CREAT | os.O_EXCL | os.O_WRONLY, 0o644)
            try:
                return os.fstat(file).st_ino
            finally:
                os.close(file)
        if asked.kind == "drop":
            os.unlink(path)
        else:
            os.rename(path, self.path(asked.round, asked.to))
        return 0

    def locks(self, number: int, now: int) -> int:
        """Tries to take the lock, and works under it. Returns the last operation number."""
        self.log.say(ask=Asked(number, now, "lock", LOCK))
        try:
            file = self.lock_file(now)
        except OSError as error:
            self.failed(error, refused=())  # the lock was never attempted
            return number
        try:
            fcntl.lockf(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except OSError as error:
            self.failed(error)
            if name_of(error) not in REFUSED:
                self.close()
            return number
        self.log.say(answer="done", inode=0)
        time.sleep(self.chance.random() * REST)
        note, left = (str(self.chance.randrange(1, 1 << 31)) for _ in range(2))
        steps = (
            ("get", LOCK, ""),
            ("get", NOTE, ""),
            (self.chance.choice(("put", "replace")), NOTE, note),
            ("unlock", LOCK, left),
        )
        for kind, name, text in steps:
            number += 1
            self.log.say(ask=(asked := Asked(number, now, kind, name, text)))
            try:
                self.log.say(answer="done", inode=self.under_lock(asked, file))
            except OSError as error:
                self.close()
                self.failed(error, refused=())
                break
        return number

    def lock_file(self, now: int) -> int:
        """Returns the descriptor of that round's lock file. Raises OSError."""
        if self.opened is None or self.opened[0] != now:
            self.close()
            self.opened = now, os.open(self.path(now, LOCK), os.O_CREAT | os.O_RDWR, 0o644)
        return self.opened[1]

    def close(self) -> None:
        opened, self.opened = self.opened, None
        if opened:
            with suppress(OSError):  # the descriptor is gone all the same
                os.close(opened[1])

    def under_lock(self, asked: Asked, lock_file: int) -> int:
        """Runs the operation. Returns the number that it read, or 0. Raises OSError."""
        path, text = self.path(asked.round, NOTE), asked.to.rjust(DIGITS).encode()
        if asked.kind == "unlock":
            os.pwrite(lock_file, text, 0)
            fcntl.lockf(lock_file, fcntl.LOCK_UN)
        elif asked.name == LOCK:
            return number_in(os.pread(lock_file, DIGITS + 1, 0))
        elif asked.kind == "get":
            with suppress(FileNotFoundError), open(path, "rb") as note:
                return number_in(note.read())
        else:
            draft = path if asked.kind == "put" else f"{path}-{asked.to}"
            with open(os.open(draft, os.O_CREAT | os.O_WRONLY, 0o644), "wb") as file:
                file.write(text)
            if draft != path:
                os.rename(draft, path)
        return 0

    def failed(self, error: OSError, refused: tuple[str, ...] = REFUSED) -> None:
        name = name_of(error)
        self.log.say(answer="refused" if name in refused else name, inode=0)
        if name not in refused:
            time.sleep(REST_AFTER_ERROR)


def main(folder: str, log: str, me: str) -> None:
    contender = Contender(folder, Log(log), me)

    def stop(*_: object) -> None:
        contender.stopped = True

    signal.signal(signal.SIGTERM, stop)
    contender.run()
    contender.log.say(end=True)


if __name__ == "__main__":
    main(*sys.argv[1:])
