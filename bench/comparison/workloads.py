"""File workloads on two mounts of one file system. A standalone program that needs only Python.

    python3 workloads.py HERE THERE SOURCE FILES MEBIBYTES STEP...

HERE and THERE are one folder through two mounts. HERE makes all changes, so the first pass of THERE is cold.
SOURCE is what `source_tree` made. Later steps use the files of earlier ones. Prints JSON: the operations and
the seconds of each step.
"""

from __future__ import annotations

import json
import os
import random
import subprocess
import sys
import time
from collections.abc import Callable, Mapping
from concurrent.futures import ProcessPoolExecutor
from typing import Final

BODY: Final = random.Random(1).randbytes(4096)
MEBIBYTE: Final = random.Random(2).randbytes(1 << 20)
"""Random, because some systems compress."""
WRITERS: Final = 16
PLAIN_GIT: Final = ("env", "GIT_CONFIG_GLOBAL=/dev/null", "GIT_CONFIG_NOSYSTEM=1", "git")


def create(folder: str, count: int, sync: bool = False) -> int:
    for number in range(count):
        file = os.open(f"{folder}/f{number}", os.O_WRONLY | os.O_CREAT, 0o644)
        os.write(file, BODY)
        if sync:
            os.fsync(file)
        os.close(file)
    return count


class Work:
    """Each step returns the number of its operations."""

    def __init__(self, here: str, there: str, source: str, files: int, mebibytes: int) -> None:
        self.here, self.there, self.source = here, there, source
        self.files, self.mebibytes = files, mebibytes
        self.tree_files = sum(len(names) for _, _, names in os.walk(f"{source}/tree"))

    def prepare(self) -> int:
        os.mkdir(self.here)
        for name in ("small", "synced", "folders", "unpacked", *(f"writer{n}" for n in range(WRITERS))):
            os.mkdir(f"{self.here}/{name}")
        return 1

    def create_together(self) -> int:
        folders = [f"{self.here}/writer{number}" for number in range(WRITERS)]
        with ProcessPoolExecutor(WRITERS) as writers:
            return sum(writers.map(create, folders, [2 * self.files // WRITERS] * WRITERS))

    def mkdir(self) -> int:
        for number in range(self.files // 4):
            os.mkdir(f"{self.here}/folders/{number}")
        return self.files // 4

    def listing(self) -> int:
        sizes = [entry.stat().st_size for entry in os.scandir(f"{self.there}/small")]
        assert sizes == [len(BODY)] * self.files, "the listing is wrong"
        return self.files

    def each(self, top: str, operation: Callable[[str], object]) -> int:
        for number in range(self.files):
            operation(f"{top}/small/f{number}")
        return self.files

    def write_large(self) -> int:
        with open(f"{self.here}/large", "wb", buffering=0) as file:
            for _ in range(self.mebibytes):
                file.write(MEBIBYTE)
            os.fsync(file.fileno())
        return self.mebibytes

    def read_large(self) -> int:
        with open(f"{self.there}/large", "rb", buffering=0) as file:
            size = sum(len(part) for part in iter(lambda: file.read(len(MEBIBYTE)), b""))
        assert size == self.mebibytes * len(MEBIBYTE), "the large file is incomplete"
        return self.mebibytes

    def program(self, *command: str) -> int:
        """Runs a program that handles each file of the source tree, and prints nothing if all is well."""
        said = subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True).stdout
        assert not said, said
        return self.tree_files


def read(name: str) -> None:
    file = os.open(name, os.O_RDONLY)
    assert os.read(file, 2 * len(BODY)) == BODY, f"{name} has wrong contents"
    os.close(file)


Step = Callable[[Work], int]

PREPARE: Final = "prepare"
LARGE_WRITE: Final = "large write, MiB"
LARGE_READ: Final = "large read, MiB"
OPERATIONS: Final[Mapping[str, Step]] = {
    "create": lambda w: create(f"{w.here}/small", w.files),
    "create and fsync": lambda w: create(f"{w.here}/synced", w.files // 4, sync=True),
    "create, 16 writers": Work.create_together,
    "mkdir": Work.mkdir,
    "list with attributes, cold": Work.listing,
    "read, cold": lambda w: w.each(w.there, read),
    "stat again": lambda w: w.each(w.there, os.stat),
    "read again": lambda w: w.each(w.there, read),
    "chmod": lambda w: w.each(w.here, lambda name: os.chmod(name, 0o600)),
    "rename": lambda w: w.each(w.here, lambda name: os.rename(name, f"{name}.new")),
    "delete": lambda w: w.each(w.here, lambda name: os.unlink(f"{name}.new")),
    LARGE_WRITE: Work.write_large,
    LARGE_READ: Work.read_large,
}
PROGRAMS: Final[Mapping[str, Step]] = {
    "tar -x": lambda w: w.program("tar", "-xf", f"{w.source}/tree.tar", "-C", f"{w.here}/unpacked"),
    # Without --no-local, git copies the repository's files instead of receiving a pack as from a server.
    "git clone": lambda w: w.program(
        *PLAIN_GIT, "clone", "-q", "--no-local", f"{w.source}/git", f"{w.here}/git"
    ),
    "git status": lambda w: w.program(*PLAIN_GIT, "-C", f"{w.here}/git", "status", "--porcelain"),
    "rsync -a": lambda w: w.program("rsync", "-a", f"{w.source}/tree/", f"{w.here}/copied"),
}
STEPS: Final[Mapping[str, Step]] = {PREPARE: Work.prepare, **OPERATIONS, **PROGRAMS}

STAGES: Final = (
    (0, (PREPARE, "create", "create and fsync", "create, 16 writers", "mkdir")),
    (2, ("list with attributes, cold", "read, cold")),
    (3, ("stat again",)),
    (3, ("read again",)),
    (0, ("chmod", "rename", "delete", LARGE_WRITE, "tar -x", "git clone", "rsync -a")),
    (2, (LARGE_READ, "git status")),
)
"""Steps that follow each other at once, and the least seconds of rest before them. The rest lets changes
reach the other mount, and lets the usual caches of one second expire."""


def timed(step: Step, work: Work) -> tuple[int, float]:
    began = time.perf_counter()
    count = step(work)
    return count, time.perf_counter() - began


if __name__ == "__main__":
    here, there, source, files, mebibytes, *steps = sys.argv[1:]
    work = Work(here, there, source, int(files), int(mebibytes))
    print(json.dumps({name: timed(STEPS[name], work) for name in steps}))
