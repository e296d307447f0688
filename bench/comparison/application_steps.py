"""A PHP site, npm and the reader of a data set. A standalone program, called like `workloads.py`.

SOURCE is what `applications.make` made. HERE and THERE stand for two nodes.
"""

from __future__ import annotations

import itertools
import json
import os
import random
import shutil
import signal
import socket
import subprocess
import sys
import time
from collections.abc import Callable, Iterable, Mapping
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from functools import partial
from pathlib import Path
from typing import Final

SAMPLE: Final = random.Random(1).randbytes(16 << 10)
FILES_A_PAGE: Final = 20
VISITORS: Final = 2
"""Of each node. Its PHP has as many workers."""
LOAD_SECONDS: Final = 4.0
"""OPcache checks each file twice in this time."""
NPM: Final = ("npm", "install", "--offline", "--no-audit", "--no-fund", "--no-update-notifier")


def visit(port: int, pages: Iterable[int], seconds: float = float("inf")) -> int:
    end, count = time.monotonic() + seconds, 0
    for page in itertools.takewhile(lambda _: time.monotonic() < end, pages):
        with socket.create_connection(("127.0.0.1", port)) as server:
            server.sendall(b"GET /index.php?page=%d HTTP/1.0\r\n\r\n" % page)
            answer = b"".join(iter(partial(server.recv, 1 << 16), b""))
        assert answer.endswith(b"\r\n\r\n%d classes" % FILES_A_PAGE), answer
        count += 1
    return count


def read_shuffled(folder: Path) -> int:
    samples = [*folder.iterdir()]
    random.shuffle(samples)
    for sample in samples:
        assert sample.read_bytes() == SAMPLE, f"{sample} has wrong contents"
    return len(samples)


class Work(ExitStack):
    """Each step returns the number of its operations. Leaving it stops the web servers."""

    def __init__(self, here: Path, there: Path, source: Path, files: int) -> None:
        super().__init__()
        self.nodes, self.source, self.files = (here, there), source, files
        self.pages, self.ports = range(files // FILES_A_PAGE), list[int]()

    def deploy(self) -> int:
        for part in ("site", "project"):
            shutil.copytree(self.source / part, self.nodes[0] / part, copy_function=shutil.copyfile)
        return 1

    def write_samples(self) -> int:
        """Each node writes the other's half, so that neither begins with it in a cache."""
        for half, node in enumerate(reversed(self.nodes)):
            (folder := node / f"half{half}").mkdir()
            for number in range(self.files // 2):
                (folder / str(number)).write_bytes(SAMPLE)
        return 1

    def epoch(self) -> int:
        with ThreadPoolExecutor(len(self.nodes)) as readers:
            halves = (node / f"half{half}" for half, node in enumerate(self.nodes))
            count = sum(readers.map(read_shuffled, halves))
        assert count == self.files, "the data set is incomplete"
        return count

    def install(self) -> int:
        alone = {"PATH": os.environ["PATH"], "HOME": str(self.source)}
        done = subprocess.run(NPM, cwd=self.nodes[0] / "project", env=alone, capture_output=True, text=True)
        assert done.returncode == 0, done.stderr
        return self.files

    def warm_up(self) -> int:
        """Starts PHP on both nodes, and asks each for every page twice."""
        for node in self.nodes:
            command = ("php", "-q", "-S", "127.0.0.1:0", "-t", str(node / "site"))
            workers = {"PATH": os.environ["PATH"], "PHP_CLI_SERVER_WORKERS": str(VISITORS)}
            server = self.enter_context(
                subprocess.Popen(command, env=workers, stderr=subprocess.PIPE, text=True, process_group=0)
            )
            self.callback(os.killpg, server.pid, signal.SIGKILL)
            assert server.stderr
            self.ports.append(int(server.stderr.readline().rpartition(":")[2].partition(")")[0]))
        return sum(visit(port, [*self.pages] * 2) for port in self.ports)

    def serve(self) -> int:
        def visitor(port: int) -> int:
            return visit(port, iter(partial(random.choice, self.pages), None), LOAD_SECONDS)

        with ThreadPoolExecutor(VISITORS * len(self.ports)) as visitors:
            return sum(visitors.map(visitor, self.ports * VISITORS))


ROWS: Final[Mapping[str, Callable[[Work], int]]] = {
    "PHP site, pages": Work.serve,
    "npm install, files": Work.install,
    "first epoch, files": Work.epoch,
    "second epoch, files": Work.epoch,
}
STEPS: Final = {"deploy": Work.deploy, "write samples": Work.write_samples, "warm up": Work.warm_up, **ROWS}
STAGES: Final = (
    (0, ("deploy", "write samples", "npm install, files")),
    (3, ("warm up", "PHP site, pages", "first epoch, files")),
    (3, ("second epoch, files",)),
)
"""As in `workloads.py`. A real epoch outlasts the caches of one second, too."""


if __name__ == "__main__":
    here, there, source, files, _, *steps = sys.argv[1:]
    found = {}
    with Work(Path(here), Path(there), Path(source), int(files)) as work:
        for step in steps:
            began = time.perf_counter()
            found[step] = STEPS[step](work), time.perf_counter() - began
    print(json.dumps(found))
