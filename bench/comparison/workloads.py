"""File workloads on two mounts of one file system. A standalone program that needs only Python.

    python3 workloads.py HERE THERE SOURCE FILES MEBIBYTES STEP...

HERE and THERE are one folder through two mounts. HERE makes all changes, so the first pass of THERE is cold.
SOURCE is what `turns.load_of` made. Later steps use the files of earlier ones. Prints JSON: the operations
and the seconds of each step.
"""

from __future__ import annotations

import glob
import json
import os
import random
import shutil
import subprocess
import sys
import time
import zlib
from collections.abc import Callable, Collection, Iterable, Mapping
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


def pip_install(source: str, target: str) -> tuple[str, ...]:
    pip = (sys.executable, "-I", "-m", "pip", "--isolated", "--quiet", "--disable-pip-version-check")
    wheels = sorted(glob.glob(f"{source}/wheels/*"))
    return *pip, "install", "--no-index", "--no-cache-dir", f"--target={target}", *wheels


def names_in(folder: str) -> list[str]:
    return [name for _, _, names in os.walk(folder) for name in names]


class Database:
    """PostgreSQL with a local folder. Its log of writes and pgbench's tables can be elsewhere.

    The thousand files of its catalogs stay local, because copying them would take longer than all else.
    """

    BINARIES: Final = max(glob.glob("/usr/lib/postgresql/*/bin/initdb"), default="").removesuffix("/initdb")
    """Empty if Debian's server is not installed."""

    def __init__(self, folder: str) -> None:
        self.folder = folder

    def run(self, program: str, *words: str) -> None:
        # PostgreSQL refuses root, and a real other user could not reach the machines' folders.
        as_nobody = ("unshare", "--map-user=nobody")
        places = {"PGDATA": self.folder, "PGHOST": self.folder, "PGDATABASE": "postgres"}
        command = (*as_nobody, f"{self.BINARIES}/{program}", *words)
        done = subprocess.run(command, env=places, cwd="/", capture_output=True, text=True)
        assert done.returncode == 0, done.stderr

    def _start(self) -> None:
        settings = f"-k {self.folder} -c listen_addresses= -c autovacuum=off -c allow_in_place_tablespaces=on"
        self.run("pg_ctl", "start", f"--log={self.folder}/log", f"--options={settings}")

    def initialize(self) -> None:
        self.run("initdb", "--no-sync")
        self._start()
        try:
            self.run("psql", "--command=create tablespace tables location ''")
            self.run("pgbench", "--initialize", "--tablespace=tables", "--index-tablespace=tables")
        finally:
            self.run("pg_ctl", "stop")
        self.run("pg_resetwal", self.folder)  # leaves one segment to copy

    def start_copy(self, original: str, shared: str) -> int:
        shutil.copytree(original, self.folder)
        for part in (f"{self.folder}/pg_wal", *glob.glob(f"{self.folder}/pg_tblspc/*")):
            os.symlink(shutil.move(part, shared), part)
        # Otherwise the first transactions would wait for these copies.
        subprocess.run(["find", shared, "-type", "f", "-exec", "sync", "{}", "+"], check=True)
        self._start()
        return 1

    def transact(self, count: int) -> int:
        self.run("pgbench", "--no-vacuum", "--random-seed=1", f"--transactions={count}")
        return count

    def discard(self) -> int:
        self.run("pg_ctl", "stop", "--mode=immediate")
        shutil.rmtree(self.folder)
        return 1


class Work:
    """Each step returns the number of its operations."""

    def __init__(self, here: str, there: str, source: str, files: int, mebibytes: int) -> None:
        self.here, self.there, self.source = here, there, source
        self.files, self.mebibytes = files, mebibytes
        self.tree_files = len(names_in(f"{source}/tree"))
        self.installed = names_in(f"{source}/packages")
        self.database = Database(f"{source}/database-{zlib.crc32(here.encode())}")

    def prepare(self) -> int:
        os.mkdir(self.here)
        writers = (f"writer{number}" for number in range(WRITERS))
        for name in ("small", "synced", "folders", "unpacked", "database", *writers):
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

    def install(self) -> int:
        subprocess.run(pip_install(self.source, f"{self.here}/packages"), check=True)
        return len(self.installed)

    def import_packages(self) -> int:
        packages = sorted(wheel.partition("-")[0] for wheel in os.listdir(f"{self.source}/wheels"))
        script = f"import sys; sys.path.insert(0, sys.argv[1]); import {', '.join(packages)}"
        subprocess.run([sys.executable, "-I", "-S", "-c", script, f"{self.there}/packages"], check=True)
        return sum(name.endswith(".py") for name in self.installed)


def read(name: str) -> None:
    file = os.open(name, os.O_RDONLY)
    assert os.read(file, 2 * len(BODY)) == BODY, f"{name} has wrong contents"
    os.close(file)


Step = Callable[[Work], int]

PREPARE: Final = "prepare"
SYNCED_CREATE: Final = "create and fsync"
LARGE_WRITE: Final = "large write, MiB"
LARGE_READ: Final = "large read, MiB"
OPERATIONS: Final[Mapping[str, Step]] = {
    "create": lambda w: create(f"{w.here}/small", w.files),
    SYNCED_CREATE: lambda w: create(f"{w.here}/synced", w.files // 4, sync=True),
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
INSTALL: Final = "pip install"
IMPORT: Final = "import, cold"
REMOVE: Final = "rm -r"
PGBENCH: Final = "pgbench, transactions"
MORE_PROGRAMS: Final[Mapping[str, Step]] = {
    INSTALL: Work.install,
    IMPORT: Work.import_packages,
    REMOVE: lambda w: w.program("rm", "-r", f"{w.here}/unpacked"),
    PGBENCH: lambda w: w.database.transact(2 * w.tree_files),
}
COPY: Final = "cp -a"
SEARCH: Final = "grep -r, cold"
UNTUNED: Final[Mapping[str, Step]] = {
    COPY: lambda w: w.program("cp", "-a", f"{w.source}/tree", f"{w.here}/searched"),
    # It reads each file to its end, and finds no line. It reports that with the status 1.
    SEARCH: lambda w: w.program("sh", "-c", 'grep -r 0 "$0"; test $? = 1', f"{w.there}/searched"),
}
"""They show whether a gain is general, so no change is made for their sake, and no mean counts them."""
ALL_PROGRAMS: Final = (*PROGRAMS, *MORE_PROGRAMS)
ROWS: Final = (*OPERATIONS, *ALL_PROGRAMS)
START_DATABASE: Final = "start the database"
STOP_DATABASE: Final = "stop the database"
STEPS: Final[Mapping[str, Step]] = {
    PREPARE: Work.prepare,
    START_DATABASE: lambda w: w.database.start_copy(f"{w.source}/database", f"{w.here}/database"),
    STOP_DATABASE: lambda w: w.database.discard(),
    **OPERATIONS,
    **PROGRAMS,
    **MORE_PROGRAMS,
    **UNTUNED,
}
NEEDS: Final[Mapping[str, tuple[str, ...]]] = {
    "git status": ("git clone",),
    IMPORT: (INSTALL,),
    SEARCH: (COPY,),
    REMOVE: ("tar -x",),
    PGBENCH: (START_DATABASE, STOP_DATABASE),
}
"""The other steps without which a program cannot run."""

STAGES: Final = (
    (0, (PREPARE, "create", SYNCED_CREATE, "create, 16 writers", "mkdir")),
    (2, ("list with attributes, cold", "read, cold")),
    (3, ("stat again",)),
    (3, ("read again",)),
    (0, ("chmod", "rename", "delete", LARGE_WRITE, "tar -x", "git clone", "rsync -a", INSTALL, COPY)),
    (2, (LARGE_READ, "git status", IMPORT, SEARCH, REMOVE, START_DATABASE, PGBENCH, STOP_DATABASE)),
)
"""Steps that follow each other at once, and the least seconds of rest before them. The rest lets changes
reach the other mount, and lets the usual caches of one second expire."""


def needed(steps: Iterable[str], rows: Collection[str]) -> list[str]:
    """Returns those of the steps that must run to measure the rows."""
    wanted = {PREPARE, *rows, *(step for row in rows for step in NEEDS.get(row, ()))}
    return [step for step in steps if step in wanted]


def timed(step: Step, work: Work) -> tuple[int, float]:
    began = time.perf_counter()
    count = step(work)
    return count, time.perf_counter() - began


if __name__ == "__main__":
    here, there, source, files, mebibytes, *steps = sys.argv[1:]
    work = Work(here, there, source, int(files), int(mebibytes))
    print(json.dumps({name: timed(STEPS[name], work) for name in steps}))
