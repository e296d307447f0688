"""Storage machines and one client machine, as local namespaces that run the programs of an image.

All machines share this host's cores and disk, and the network costs nothing, so ratios mean more than
absolute rates. Their network has no way out.
"""

from __future__ import annotations

import os
import secrets
import subprocess
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass, field
from pathlib import Path
from typing import Final, Self

from lab.trees import work_folder

SERVERS: Final = (1, 2, 3, 4)
CLIENT: Final = 9
HUB: Final = 0
"""The namespace of the bridge that joins the machines."""
DISK_SIZE: Final = "6G"
IDLE: Final = "sleep infinity"

INIT: Final = """
set -e
mount --make-rprivate /
cd {folder}
mkdir -p upper work root
mount -t overlay overlay -o lowerdir={rootfs},upperdir=upper,workdir=work root
cd root
mkdir -p data
[ ! -e {folder}/disk.img ] || mount -o loop {folder}/disk.img data
mount --rbind /dev dev; mount -t proc proc proc; mount -t sysfs sysfs sys; mount -t tmpfs tmpfs run
mount --bind {folder}/hosts etc/hosts
{preparation}
exec chroot . /usr/bin/tini -g -- {command}
"""


def run(*command: str, text: str | None = None, seconds: float = 300) -> str:
    """Standard output; raises CalledProcessError with standard error in its notes."""
    try:
        return subprocess.run(
            command, input=text, capture_output=True, text=True, check=True, timeout=seconds
        ).stdout
    except subprocess.CalledProcessError as error:
        error.add_note(error.stdout[-2000:] + error.stderr[-2000:])
        raise


def wait_for(what: str, condition: Callable[[], bool], seconds: float = 90) -> None:
    """Raises TimeoutError with `what` if `condition` does not hold within `seconds`."""
    end = time.monotonic() + seconds
    while not condition():
        if time.monotonic() > end:
            raise TimeoutError(f"not within {seconds:.0f} s: {what}")
        time.sleep(0.1)


def address(number: int) -> str:
    return f"10.9.1.{number}"


@dataclass
class Machines:
    """Server N is called `sN`, and has an ext4 disk at /data."""

    folder: Path
    image: Path
    """The image as a folder."""
    servers: tuple[int, ...] = SERVERS
    name: str = field(default_factory=lambda: f"gb{secrets.token_hex(2)}")
    processes: dict[int, subprocess.Popen[bytes]] = field(default_factory=dict)
    _inits: dict[int, int] = field(default_factory=dict)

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

    def start(self) -> None:
        run("ip", "netns", "add", self.network(HUB))
        self.ip(HUB, "link add br0 type bridge", "link set br0 up")
        for number in (*self.servers, CLIENT):
            self._start(number)
        for number in self.processes:
            self._await_init(number)

    def _boot(self, number: int) -> tuple[str, str]:
        """Returns shell lines that run in a machine's root folder before it starts, and its first command."""
        return "", IDLE

    def _start(self, number: int) -> None:
        folder, netns = self.folder / f"n{number}", self.network(number)
        folder.mkdir()
        if number in self.servers:
            run("truncate", "-s", DISK_SIZE, f"{folder}/disk.img")
            run("mkfs.ext4", "-q", "-F", f"{folder}/disk.img")
        run("ip", "netns", "add", netns)
        self.ip(HUB, f"link add v{number} up master br0 type veth peer name eth0 netns {netns}")
        self.ip(number, f"addr add {address(number)}/24 dev eth0", "link set lo up", "link set eth0 up")
        names = "".join(f"{address(n)}\ts{n}\n" for n in self.servers)
        (folder / "hosts").write_text(f"127.0.0.1\tlocalhost\n{names}")
        preparation, command = self._boot(number)
        script = INIT.format(folder=folder, rootfs=self.image, preparation=preparation, command=command)
        with (folder / "init.log").open("ab") as log:
            namespaces = ("--mount", "--pid", "--fork", "--kill-child", "--mount-proc")
            self.processes[number] = subprocess.Popen(
                ["nsenter", f"--net=/run/netns/{netns}", "unshare", *namespaces, "bash", "-c", script],
                stdout=log,
                stderr=log,
                stdin=subprocess.DEVNULL,
            )

    def _await_init(self, number: int) -> None:
        """Until tini runs, a command that enters the machine would get the host's root folder."""

        def found() -> bool:
            with suppress(subprocess.CalledProcessError):
                self._inits[number] = int(run("pgrep", "-x", "-P", str(self.processes[number].pid), "tini"))
            return number in self._inits

        wait_for(f"the start of machine {number}", found)

    def stop(self) -> None:
        for process in self.processes.values():
            process.kill()
            process.wait()
        for line in run("ip", "netns", "list").splitlines():
            if line.startswith(f"{self.name}-"):
                run("ip", "netns", "del", line.split()[0])

    # -- the network -----------------------------------------------------------------------------------

    def network(self, number: int) -> str:
        """Returns the name of a machine's network namespace."""
        return f"{self.name}-{number}"

    def ip(self, number: int, *commands: str) -> None:
        run("ip", "-n", self.network(number), "-batch", "-", text="\n".join(commands))

    def plug(self, number: int, on: bool) -> None:
        """Plugs or unplugs a machine's network cable. Unplugging closes no connection cleanly."""
        self.ip(HUB, f"link set v{number} {'up' if on else 'down'}")

    # -- what runs on the machines ---------------------------------------------------------------------

    def pid(self, number: int) -> int:
        """Returns the host PID of a machine's init process. The machine's files are at /proc/PID/root."""
        return self._inits[number]

    def inside(self, number: int, *command: str, text: str | None = None) -> str:
        spaces = ("--mount", "--net", "--pid", "--root", "--wd=/")
        # A relative path in PYTHONPATH, which `make bench` sets, makes Python fail there.
        ours = ("env", "--unset=PYTHONPATH")
        return run("nsenter", "-t", str(self.pid(number)), *spaces, *ours, *command, text=text)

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
        return f"/proc/{self.pid(number)}/root{path}"

    def sync_disks(self) -> None:
        run("sync", "--file-system", *(self.seen_from_here("/data", number) for number in self.servers))

    def processor_seconds(self) -> float:
        """Returns the CPU time of the processes on all machines, and of the children that they reaped."""
        ticks = 0
        for number in self.processes:
            for process in Path(self.seen_from_here("/proc", number)).glob("[0-9]*"):
                with suppress(FileNotFoundError, ProcessLookupError):
                    ticks += sum(map(int, (process / "stat").read_text().rpartition(")")[2].split()[11:15]))
        return ticks / os.sysconf("SC_CLK_TCK")
