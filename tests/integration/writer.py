"""Runs a program that changes names, modes and contents on a mounted volume, and collects its results."""

from __future__ import annotations

import json
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from pathlib import Path
from typing import IO

from tests.integration import changes
from tests.integration.observations import on_brick
from tests.integration.pool import Pool

MANY = 60
"""The number of changes before a cut, and again after it."""

Tree = dict[str, changes.Entry]


@dataclass
class Writer:
    """`changes.py` on a machine of the pool."""

    process: subprocess.Popen[str]
    there: Tree = field(default_factory=dict)
    """The acknowledged state of the folder. `end` sets it."""
    asked: tuple[str, ...] = ()
    """The paths that the writer was changing when it failed."""

    def go_on(self) -> None:
        """Waits for `MANY` more changes."""
        for _ in range(MANY):
            assert self._output.readline().strip().isdigit(), "it goes on"

    def end(self) -> None:
        """Stops the writer and reads its results. If it hangs, waits for it to fail."""
        assert self.process.stdin
        self.process.stdin.close()
        said = json.loads(self._output.read().splitlines()[-1])
        self.there = {path: (mode, content) for path, (mode, content) in said["there"].items()}
        self.asked = tuple(said["asked"])

    @property
    def _output(self) -> IO[str]:
        assert self.process.stdout
        return self.process.stdout


@contextmanager
def writer(pool: Pool, node: int, folder: str, seed: int, renames: str = "any") -> Iterator[Writer]:
    """Runs a writer in `folder`, which must not exist yet. The node must have the volume mounted."""
    pool.shell(node, f"mkdir {folder}")
    program = Path(changes.__file__).read_text()
    command = ["nsenter", *pool.into(node), "python3", "-c", program, folder, str(seed), renames]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as process:
        try:
            yield Writer(process)
        finally:
            process.kill()


def copy_of(pool: Pool, node: int, folder: str, brick: str = "") -> Tree:
    """Returns the contents of a folder on a brick, by default the first, in the format of `Writer.there`."""
    root = (pool.files(node) / "data" / brick if brick else on_brick(pool, node)) / folder
    return {
        str(path.relative_to(root)): (
            path.stat().st_mode & 0o7777,
            None if path.is_dir() else path.read_text(),
        )
        for path in root.rglob("*")
        if not str(path.relative_to(root)).startswith(".glusterfs")
    }
