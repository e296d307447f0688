"""A folder with one file that a client moves to another replica set, with the code that a rebalance uses."""

from __future__ import annotations

import os
import signal
import stat
import subprocess
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from pathlib import Path

from tests.integration.pool import Pool

MIGRATE = "setfattr -n trusted.distribute.migrate-data -v force -h $F"
LINK_FILE = 0o1000
"""The mode of a DHT link file."""
AS_USER = "setpriv --reuid 1000 --regid 1000 --clear-groups"


@dataclass(frozen=True)
class Folder:
    """A folder of the volume, which each client has mounted at `/m`. Scripts run in it, with `file` as $F."""

    pool: Pool
    name: str
    file: str

    def run(self, node: int, script: str) -> str:
        return self.pool.shell(node, self._inside(script))

    def start(self, node: int, script: str) -> subprocess.Popen[bytes]:
        return subprocess.Popen(["nsenter", *self.pool.into(node), "sh", "-c", self._inside(script)])

    def on(self, node: int, brick: str = "brick") -> Path:
        """Returns the folder's copy on that brick."""
        return self.pool.files(node) / "data" / brick / self.name

    def _inside(self, script: str) -> str:
        return f"cd /m/{self.name} && F={self.file} && {script}"


def is_link_file(file: Path) -> bool:
    return stat.S_IMODE(file.lstat().st_mode) == LINK_FILE


@contextmanager
def stopped_move(
    folder: Folder, node: int, reached: Callable[[], bool], then: signal.Signals, script: str = MIGRATE
) -> Iterator[None]:
    """Runs `script`, which moves the file, with the client of `node`. Stops that client as soon as it has
    `reached` a step. After the `with` block, sends it the signal `then`, and waits for the script's end."""
    # Found beforehand: on a busy machine, the client would pass its step while `pkill` starts.
    client = folder.pool.host_pid(node, "glusterfs")
    with folder.start(node, script) as mover:
        while mover.poll() is None and not reached():
            with suppress(subprocess.TimeoutExpired):
                mover.wait(0.001)
        os.kill(client, signal.SIGSTOP)
        try:
            assert reached()
            yield
        finally:
            os.kill(client, then)
