"""Machines in network namespaces, each with a disk and a power switch.

Each runs the programs of the shipped image, on an overlay of its file system. It has its own PID 1 and
mounts; killing that is a power cut.
"""

from __future__ import annotations

import secrets
import signal
import subprocess
from dataclasses import dataclass, field
from pathlib import Path

from tests.integration.commands import once_unlocked, run, start, wait_for

ROOT = Path(__file__).resolve().parents[2]
HUB = "10.9.0.1"
DISK_SIZE = "1G"

NODE_INIT = """
set -e
mount --make-rprivate /
cd {folder}
mkdir -p upper work root
mount -t overlay overlay -o lowerdir={rootfs},upperdir=upper,workdir=work root
cd root
mkdir -p data
mount -o loop{flags} {folder}/disk.img data
mount --rbind /dev dev; mount -t proc proc proc; mount -t tmpfs tmpfs run
mount --bind {root}/sidecar/gluster_sidecar usr/lib/python3/dist-packages/gluster_sidecar
mount --bind {folder}/hosts etc/hosts
mkdir -p run/gluster run/secrets/kubernetes.io/serviceaccount
cp {pki}/ca.crt {pki}/token run/secrets/kubernetes.io/serviceaccount/ 2>/dev/null || true
export KUBERNETES_SERVICE_HOST={hub} KUBERNETES_SERVICE_PORT=6443
export GLUSTER_SIDECAR_NODE_NUMBER={node} GLUSTER_SIDECAR_POD_NAME={pod}
export GLUSTER_SIDECAR_SLEEP_SECONDS=2 GLUSTER_SIDECAR_UNHEALTHY_SECONDS=3 GLUSTER_SIDECAR_ACCESS=open
export {environment}
exec chroot . /usr/bin/tini -g -- bash -c '
python3 -m gluster_sidecar.daemon >>/var/log/daemon.log 2>&1 & echo $! > /run/daemon.pid
{sidecar}
while :; do wait -n || sleep 0.2; done'
"""
FORGET = (
    "import fcntl, os, struct; fcntl.ioctl(os.open('/data', os.O_RDONLY), 0x8004587D, struct.pack('I', 2))"
)
LOCAL_HOSTS = "127.0.0.1 localhost\n"
SIDECAR = "python3 -m gluster_sidecar >>/var/log/sidecar.log 2>&1 & echo $! > /run/sidecar.pid"


def address(node: int) -> str:
    """Returns the IP address of the node's machine."""
    return f"10.9.0.{10 + node}"


@dataclass
class Machines:
    """The machines of one test. They are numbered like the nodes that they run."""

    folder: Path
    rootfs: Path
    """The product's image as a folder."""
    environment: str = ""
    """Extra environment variables for every sidecar, as `KEY=VALUE` words."""
    sidecar: str = SIDECAR
    """The shell command that starts a node's sidecar, or a stand-in for it."""
    hosts: str = LOCAL_HOSTS
    """The hosts file that a machine boots with."""
    file_system: str = "ext4"
    """The file system of the disks."""
    disk_size: str = DISK_SIZE
    """The size of new disks, as `truncate` takes it."""
    name: str = field(default_factory=lambda: f"it{secrets.token_hex(2)}")
    processes: dict[str, subprocess.Popen[bytes]] = field(default_factory=dict)
    births: dict[int, int] = field(default_factory=dict)
    guests: dict[int, tuple[str, ...]] = field(default_factory=dict)
    """The command that enters each virtual machine."""

    def start_network(self) -> None:
        """Creates the machines' network. A pool without Kubernetes needs nothing else."""
        hub = f"{self.name}-hub"
        run("ip", "netns", "add", hub)
        run("ip", "-n", hub, "link", "set", "lo", "up")
        run("ip", "-n", hub, "link", "add", "br0", "type", "bridge")
        run("ip", "-n", hub, "addr", "add", f"{HUB}/24", "dev", "br0")
        run("ip", "-n", hub, "link", "set", "br0", "up")

    def stop(self) -> None:
        for process in reversed(self.processes.values()):
            if process.poll() is None:
                process.kill()
            process.wait()
        for netns in run("ip", "netns", "list").split():
            if netns.startswith(f"{self.name}-"):
                run("ip", "netns", "del", netns)

    def pod_name(self, node: int) -> str:
        return f"gluster-{node}-{self.births.get(node, 0)}"

    def power_on(self, node: int, flags: str = "", disk: Path | None = None) -> None:
        """Boots a machine. `flags` are extra mount options for its disk. `disk` replaces that disk."""
        folder, netns = self.folder / f"n{node}", f"{self.name}-{node}"
        if not folder.exists():
            folder.mkdir()
            self._make_disk(node)
            run("ip", "netns", "add", netns)
            # fmt: off
            run("ip", "-n", f"{self.name}-hub", "link", "add", f"v{node}", "type", "veth",
                "peer", "name", "eth0", "netns", netns)
            # fmt: on
            run("ip", "-n", f"{self.name}-hub", "link", "set", f"v{node}", "master", "br0")
            run("ip", "-n", netns, "addr", "add", f"{address(node)}/24", "dev", "eth0")
            run("ip", "-n", netns, "link", "set", "lo", "up")
            run("ip", "-n", netns, "link", "set", "eth0", "up")
        if disk:
            disk.replace(folder / "disk.img")
        self.mend(node)
        (folder / "hosts").write_text(self.hosts)
        script = NODE_INIT.format(
            folder=folder,
            rootfs=self.rootfs,
            hub=HUB,
            pki=self.folder / "pki",
            root=ROOT,
            node=node,
            pod=self.pod_name(node),
            flags=f",{flags}" if flags else "",
            environment=self.environment,
            sidecar=self.sidecar,
        )
        own = ("unshare", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc")
        self.processes[f"n{node}"] = start(
            folder / "init.log", "nsenter", f"--net=/run/netns/{netns}", *own, "bash", "-c", script
        )
        wait_for("it has booted", lambda: self._has_booted(node))

    def stop_syncs(self, node: int) -> None:
        """Until the node's next boot, its disk syncs only on request: the daemon and its probe of the disk
        stop, and so does ext4's timer. xfs has one timer for the whole host, which stays."""
        self.signal(node, "daemon", signal.SIGSTOP)
        if self.file_system == "ext4":
            self.shell(node, "mount -o remount,commit=3600 /data")
        self.shell(node, "sync -f /data")

    def cut_power(self, *nodes: int) -> None:
        """Cuts the power of these nodes at once. The page cache and the journal's next transaction are lost
        (FS_IOC_SHUTDOWN with NOLOGFLUSH, as in xfstests). Disks that ignore flushes or tear sectors are not
        simulated."""
        for node in nodes:
            self.cut(node)  # so that the node acknowledges nothing more
        for node in nodes:
            self.shut_disk_down(node)
        for node in nodes:
            self.power_off(node)

    def shut_disk_down(self, node: int) -> None:
        """Makes the disk's file system drop what it has not synced, and fail every request from now on."""
        self.shell(node, f'python3 -c "{FORGET}"')

    def power_off(self, node: int) -> None:
        """Cuts the network first, so that no connection is closed in an orderly way."""
        self.cut(node)
        process = self.processes.pop(f"n{node}")
        process.kill()
        process.wait()
        # The namespaces end a moment later. Until then, a new mount would reuse the old one's state.
        disk = str(self.folder / f"n{node}/disk.img")
        wait_for("its disk is free", lambda: not run("losetup", "--associated", disk))

    def shut_down(self, node: int) -> None:
        """Shuts down cleanly: the daemon stops glusterd and the brick, and marks the disk as clean."""
        self.signal(node, "daemon", signal.SIGTERM)
        ended = "kill -0 $(cat /run/daemon.pid) 2>/dev/null || echo ended"
        wait_for("its daemon has ended", lambda: self.shell(node, ended) == "ended\n")
        self.power_off(node)

    def cut(self, node: int) -> None:
        """Disconnects the node from the network."""
        run("ip", "-n", f"{self.name}-hub", "link", "set", f"v{node}", "down")

    def mend(self, node: int) -> None:
        run("ip", "-n", f"{self.name}-hub", "link", "set", f"v{node}", "up")

    def lose_disk(self, node: int) -> None:
        """Replaces the node's disk with a blank one. The node must be off."""
        (self.folder / f"n{node}/disk.img").unlink()
        self._make_disk(node)

    def _make_disk(self, node: int) -> None:
        disk = str(self.folder / f"n{node}/disk.img")
        run("truncate", "-s", self.disk_size, disk)
        options = {"ext4": ("-F", "-m0"), "xfs": ("-f",)}
        run(f"mkfs.{self.file_system}", "-q", *options[self.file_system], disk)

    def into(self, node: int) -> tuple[str, ...]:
        """Returns the `nsenter` arguments that enter a machine."""
        return "-t", self._init(node), "--mount", "--net", "--pid", "--root", "--wd=/"

    def enter(self, node: int) -> tuple[str, ...]:
        """Returns the prefix that runs a command as root on a machine, which may be a virtual one."""
        return self.guests.get(node) or ("nsenter", *self.into(node))

    def files(self, node: int) -> Path:
        """Returns the path of a machine's root directory, as seen from the host."""
        return Path(f"/proc/{self._init(node)}/root")

    def host_pid(self, node: int, program: str) -> int:
        """Returns the host's PID of the machine's newest process with that name."""
        return int(run("pgrep", "--ns", self._init(node), "--nslist", "pid", "--newest", "--exact", program))

    def _init(self, node: int) -> str:
        """Returns the PID of the machine's first process, or an empty string before it exists."""
        pid = self.processes[f"n{node}"].pid
        return Path(f"/proc/{pid}/task/{pid}/children").read_text().strip()

    def _has_booted(self, node: int) -> bool:
        """Until this is true, a command for the machine would run on the host's files."""
        assert self.processes[f"n{node}"].poll() is None, (self.folder / f"n{node}/init.log").read_text()
        return bool(self._init(node)) and (self.files(node) / "run/daemon.pid").exists()

    def inside(self, node: int, *command: str) -> str:
        return run(*self.enter(node), *command)

    def signal(self, node: int, which: str, number: signal.Signals) -> None:
        """Sends a signal to the node's `daemon` or `sidecar`, by its recorded PID."""
        self.shell(node, f"kill -{number.value} $(cat /run/{which}.pid)")

    def gluster(self, node: int, *words: str) -> str:
        """Runs `gluster` on the node and returns the output. Retries while the volume is locked."""
        return once_unlocked(lambda: self.inside(node, "gluster", "--mode=script", *words))

    def shell(self, node: int, script: str) -> str:
        return self.inside(node, "sh", "-c", script)

    def log(self, node: int) -> str:
        return (self.folder / f"n{node}/upper/var/log/sidecar.log").read_text()
