"""Storage machines and one client machine, as local namespaces that run the programs of an image.

All machines share this host's cores and disk, and the network costs nothing, so ratios mean more than
absolute rates. Their network has no way out.
"""

from __future__ import annotations

import os
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from pathlib import Path
from typing import Final, Self

from lab import waiting
from lab.namespaces import Namespaces
from lab.trees import work_folder
from tests.integration.commands import run

SERVERS: Final = (1, 2, 3, 4)
CLIENT: Final = 9
DISK_SIZE: Final = "6G"
IDLE: Final = "sleep infinity"


def wait_for(what: str, condition: Callable[[], bool], seconds: float = 90) -> None:
    """Polls at a fixed interval, because some waits are timed. Raises LabError."""
    waiting.wait_for(what, condition, seconds, most_step=waiting.STEP)


def address(number: int) -> str:
    """Those of witnesses begin at .101."""
    return f"10.9.1.{number % 900}"


@dataclass
class Machines(Namespaces):
    """Server N is called `sN`, and has an ext4 disk at /data."""

    servers: tuple[int, ...] = SERVERS

    @classmethod
    @contextmanager
    def running(cls, image: Path, servers: tuple[int, ...] = SERVERS) -> Iterator[Self]:
        """Yields started machines, and removes them with all that runs on them."""
        with work_folder() as folder:
            made = cls(folder, image, servers)
            try:
                made.start()
                yield made
            finally:
                made.stop()

    @property
    def numbers(self) -> tuple[int, ...]:
        return *self.servers, CLIENT

    def start(self) -> None:
        self.start_network()
        hosts = "127.0.0.1\tlocalhost\n" + "".join(f"{address(n)}\ts{n}\n" for n in self.servers)
        for number in self.numbers:
            self.add(number, address(number))
            if number in self.servers:
                self.make_disk(number, DISK_SIZE, "ext4")
            preparation, command = self._boot(number)
            self.boot(
                number, hosts=hosts, preparation=f"mount -t sysfs sysfs sys\n{preparation}", command=command
            )

    def _boot(self, number: int) -> tuple[str, str]:
        """Returns shell lines that run in a machine's root folder before it starts, and its first command."""
        return "", IDLE

    def inside(self, number: int, *command: str, text: str | None = None) -> str:
        # A relative path in PYTHONPATH, which `make bench` sets, makes Python fail there.
        ours = ("env", "--unset=PYTHONPATH")
        return run("nsenter", *self.into(number), *ours, *command, text=text)

    def spawn(self, number: int, *command: str) -> None:
        """Starts a program that runs until the machine stops. Its output goes to /var/log/spawned there."""
        self.inside(number, "sh", "-c", '"$@" </dev/null >>/var/log/spawned 2>&1 &', "sh", *command)

    def beside(self, *command: str) -> str:
        """Runs a program of the host on the client machine, whose files it finds below `client_root`."""
        return run("nsenter", "-t", str(self.pid(CLIENT)), "--mount", "--net", "--pid", *command)

    @property
    def client_root(self) -> Path:
        return self.folder / f"n{CLIENT}/root"

    def seen_from_here(self, path: str, number: int = CLIENT) -> str:
        """Translates a path on a machine to a path on the host."""
        return f"{self.files(number)}{path}"

    def sync_disks(self) -> None:
        run("sync", "--file-system", *(self.seen_from_here("/data", number) for number in self.servers))

    def processor_seconds(self) -> float:
        """Returns the CPU time of the processes on all machines, and of the children that they reaped."""
        ticks = 0
        for number in self.numbers:
            for process in Path(self.seen_from_here("/proc", number)).glob("[0-9]*"):
                with suppress(FileNotFoundError, ProcessLookupError):
                    ticks += sum(map(int, (process / "stat").read_text().rpartition(")")[2].split()[11:15]))
        return ticks / os.sysconf("SC_CLK_TCK")
