"""Machines without Kubernetes, for tests and benchmarks: namespaces that run the programs of an image.

Each has an overlay of the image, and its own PID 1, host name, mounts and network. A closed bridge joins
them.
"""

from __future__ import annotations

import secrets
import subprocess
from dataclasses import KW_ONLY, dataclass, field
from pathlib import Path
from typing import Final

from lab.errors import LabError
from lab.run import run, start
from lab.waiting import wait_for

BRIDGE: Final = "hub"
"""The network namespace that has the bridge, `br0`."""
BOOT_SECONDS: Final = 900
MKFS_OPTIONS: Final = {"ext4": ("-F", "-m0"), "xfs": ("-f",)}
INIT: Final = """
set -e
mount --make-rprivate /
cd {folder}
mkdir -p upper work root
mount -t overlay overlay -o lowerdir={rootfs},upperdir=upper,workdir=work root
cd root
mkdir -p data
[ ! -e {folder}/disk.img ] || mount -o loop{flags} {folder}/disk.img data
mount --rbind /dev dev; mount -t proc proc proc; mount -t tmpfs tmpfs run
mount --bind {folder}/hosts etc/hosts
{preparation}
exec chroot . /usr/bin/tini -g -- {command}
"""


@dataclass
class Namespaces:
    """Numbered machines. Methods raise LabError."""

    folder: Path
    rootfs: Path
    """The image as a folder."""
    _: KW_ONLY
    name: str = field(default_factory=lambda: f"it{secrets.token_hex(6)}")
    processes: dict[str, subprocess.Popen[bytes]] = field(default_factory=dict)
    """What `stop` ends. Machine N is `nN`."""
    addresses: dict[int, str] = field(default_factory=dict)
    """Of all machines, in one /24."""

    def network(self, machine: int | str) -> str:
        """Returns the name of the network namespace of a machine, or of `BRIDGE`."""
        return f"{self.name}-{machine}"

    def ip(self, machine: int | str, *commands: str) -> None:
        run(["ip", "-n", self.network(machine), "-batch", "-"], stdin="\n".join(commands))

    def start_network(self) -> None:
        run(["ip", "netns", "add", self.network(BRIDGE)])
        self.ip(BRIDGE, "link set lo up", "link add br0 up type bridge")

    def add(self, machine: int, address: str) -> None:
        """Creates a machine that is off, and has no disk."""
        self.home(machine).mkdir()
        self.addresses[machine] = address
        netns = self.network(machine)
        run(["ip", "netns", "add", netns])
        self.ip(BRIDGE, f"link add v{machine} master br0 type veth peer name eth0 netns {netns}")
        self.ip(machine, f"addr add {address}/24 dev eth0", "link set lo up", "link set eth0 up")

    def cut(self, machine: int) -> None:
        """Pulls the network cable, which closes no connection."""
        self.ip(BRIDGE, f"link set v{machine} down")

    def mend(self, machine: int) -> None:
        self.ip(BRIDGE, f"link set v{machine} up")

    def home(self, machine: int) -> Path:
        return self.folder / f"n{machine}"

    def disk(self, machine: int) -> Path:
        return self.home(machine) / "disk.img"

    def make_disk(self, machine: int, size: str, file_system: str) -> None:
        """Gives a machine that is off a blank disk for /data. `size` is as `truncate` takes it."""
        disk = self.disk(machine)
        disk.unlink(missing_ok=True)
        run(["truncate", "-s", size, str(disk)])
        run([f"mkfs.{file_system}", "-q", *MKFS_OPTIONS[file_system], str(disk)])

    def boot(self, machine: int, *, hosts: str, preparation: str, command: str, flags: str = "") -> None:
        """Runs the shell lines of `preparation` in the machine's root folder, and then `command` inside.

        `hosts` is its hosts file, and `flags` are mount options for its disk.
        """
        home = self.home(machine)
        self.mend(machine)
        (home / "hosts").write_text(hosts)
        script = INIT.format(
            folder=home,
            rootfs=self.rootfs,
            flags=f",{flags}" if flags else "",
            preparation=preparation,
            command=command,
        )
        self.processes[f"n{machine}"] = start(
            home / "init.log",
            *("nsenter", f"--net=/run/netns/{self.network(machine)}"),
            *("unshare", "--mount", "--uts", "--pid", "--fork", "--kill-child", "--mount-proc"),
            *("bash", "-c", script),
        )
        wait_for(f"machine {machine} has booted", lambda: self._has_booted(machine), BOOT_SECONDS)

    def _has_booted(self, machine: int) -> bool:
        """Until tini runs, a command for the machine would get the host's files."""
        if self.processes[f"n{machine}"].poll() is not None:
            raise LabError(f"machine {machine} has ended: {(self.home(machine) / 'init.log').read_text()}")
        init = self._children(machine)
        return bool(init) and Path(f"/proc/{init}/comm").read_text() == "tini\n"

    def _children(self, machine: int) -> str:
        unshare = self.processes[f"n{machine}"].pid
        return Path(f"/proc/{unshare}/task/{unshare}/children").read_text().strip()

    def pid(self, machine: int) -> int:
        """Returns the host's PID of the first process of a machine that runs."""
        return int(self._children(machine))

    def into(self, machine: int) -> tuple[str, ...]:
        """Returns the `nsenter` arguments that enter a machine."""
        return "-t", str(self.pid(machine)), "--mount", "--uts", "--net", "--pid", "--root", "--wd=/"

    def files(self, machine: int) -> Path:
        """Returns the machine's root folder, as the host sees it."""
        return Path(f"/proc/{self.pid(machine)}/root")

    def stop(self) -> None:
        for process in reversed(self.processes.values()):
            process.kill()
            process.wait()
        for netns in run(["ip", "netns", "list"]).split():
            if netns.startswith(f"{self.name}-"):
                run(["ip", "netns", "del", netns])
