"""Keeps changing its own folder and logs what was acknowledged. Runs in a pod, on plain Python.

    python3 -m chaos.writer FOLDER LOG SEED

The log has one JSON line per event, timed in seconds of the monotonic clock that a lab's machines share:
`ask` before an operation, `ok` or `error` after it, and `look` with the folder's contents. A failed operation
may have taken effect, so the writer scans the folder before it continues. It also scans at startup, because
it may have been killed during an operation. On SIGTERM it finishes its operation and exits.
"""

from __future__ import annotations

import json
import os
import random
import signal
import sys
import time
from dataclasses import dataclass, field

from chaos import choose
from chaos.contents import blocks
from chaos.files import FILE_MODE, FOLDER_MODE, Operation
from chaos.scan import Tree, name_of, scan

REST = 0.02
"""The longest pause between operations in seconds, twice the average. It leaves time for other work."""
STALE = 1.5
"""Seconds for which a client may show stale names and attributes (docs/sharing.md)."""
PATIENCE = 60.0
"""Seconds after which the writer goes on although some of its folder cannot be read."""


@dataclass
class Log:
    path: str
    file: int = field(init=False)

    def __post_init__(self) -> None:
        self.file = os.open(self.path, os.O_WRONLY | os.O_APPEND | os.O_CREAT, 0o644)
        os.write(self.file, b"\n")  # the previous process may have died in the middle of a line

    def say(self, **what: object) -> None:
        """Logs a line with a single write, so that it survives whatever happens to this process next."""
        line = json.dumps({"at": round(time.monotonic(), 3), **what}, separators=(",", ":"))
        os.write(self.file, f"{line}\n".encode())

    def last(self) -> int:
        """The number of the last operation."""
        with open(self.path, "rb") as file:
            lines = file.read().splitlines()
        for line in reversed(lines):
            try:
                return int(json.loads(line)["ask"][0])
            except (ValueError, KeyError):
                continue
        return 0


def perform(operation: Operation) -> None:
    """Runs the operation in the working directory. Raises OSError."""
    number, kind, path, to, value = operation
    if kind == "create":
        _write(path, os.O_CREAT | os.O_EXCL, number, value)
    elif kind == "append":
        _write(path, os.O_APPEND, number, value)
    elif kind == "overwrite":
        _write(path, os.O_TRUNC, number, value)
    elif kind == "mkdir":
        os.mkdir(path, FOLDER_MODE)
    elif kind == "rename":
        os.rename(path, to)
    elif kind == "link":
        os.link(path, to)
    elif kind == "unlink":
        os.unlink(path)
    elif kind == "rmdir":
        os.rmdir(path)
    elif kind == "chmod":
        os.chmod(path, value)
    else:
        sync(path or ".")


def _write(path: str, flags: int, number: int, count: int) -> None:
    file = os.open(path, os.O_WRONLY | flags, FILE_MODE)
    try:
        left = blocks(number, count)
        while left:
            left = left[os.write(file, left) :]
    finally:
        os.close(file)  # reports delayed write errors


def sync(path: str) -> None:
    file = os.open(path, os.O_RDONLY)
    try:
        os.fsync(file)
    finally:
        os.close(file)


@dataclass
class Writer:
    folder: str
    log: Log
    chance: random.Random
    stopped: bool = False

    def run(self) -> None:
        number = self.log.last()
        while not self.stopped:
            files = choose.adopted(self.look())
            failed = False
            while not (failed or self.stopped):
                number += 1
                operation = choose.choose(files, number, self.chance)
                effects = files.effects(operation)
                if not (failed := not self.tried(operation)):
                    for effect in effects:
                        files.apply(effect)
                time.sleep(self.chance.random() * REST)

    def tried(self, operation: Operation) -> bool:
        """Runs and logs the operation. Returns whether it was acknowledged."""
        self.log.say(ask=operation)
        try:
            perform(operation)
        except OSError as error:
            self.log.say(error=name_of(error), number=operation.number)
            return False
        self.log.say(ok=operation.number)
        return True

    def look(self) -> Tree:
        """Scans the folder once it is readable. Changes into it first, because the mount may be new."""
        began, said = time.monotonic(), ""
        while not self.stopped:
            time.sleep(STALE)
            try:
                os.makedirs(self.folder, exist_ok=True)
                os.chdir(self.folder)
                found = scan(".")
                errors = {entry.error for entry in found.values()} - {""}
                if not errors or time.monotonic() - began > PATIENCE:
                    self.log.say(look=found)
                    return found
                why = " ".join(sorted(errors))
            except OSError as error:
                why = name_of(error)
            if why != said:
                self.log.say(waits=why)
                said = why
        return {}


def main(folder: str, log: str, seed: str) -> None:
    os.umask(0)
    writer = Writer(folder, Log(log), random.Random(seed))

    def stop(*_: object) -> None:
        writer.stopped = True

    signal.signal(signal.SIGTERM, stop)
    writer.log.say(start=seed)
    writer.run()
    writer.log.say(end=seed)


if __name__ == "__main__":
    main(*sys.argv[1:])
