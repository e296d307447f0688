"""Machines that run a node's daemon and sidecar, each with a disk and a power switch."""

from __future__ import annotations

import signal
from dataclasses import dataclass, field
from pathlib import Path

from gluster_sidecar.common.tls.certificates import new_authority, new_certificate
from gluster_sidecar.contract import ENCRYPTION_FOLDER, Stage

from lab.clock import shift_root
from lab.namespaces import BRIDGE, Namespaces
from tests.integration.commands import once_unlocked, run, wait_for

ROOT = Path(__file__).resolve().parents[2]
HUB = "10.9.0.1"
DISK_SIZE = "1G"

AS_A_POD = """
mount --bind {root}/sidecar/gluster_sidecar usr/lib/python3/dist-packages/gluster_sidecar
mkdir -p run/gluster run/secrets/kubernetes.io/serviceaccount
cp {pki}/ca.crt {pki}/token run/secrets/kubernetes.io/serviceaccount/ 2>/dev/null || true
export KUBERNETES_SERVICE_HOST={hub} KUBERNETES_SERVICE_PORT=6443
export GLUSTER_SIDECAR_NODE_NUMBER={node} GLUSTER_SIDECAR_POD_NAME={pod}
export GLUSTER_SIDECAR_SLEEP_SECONDS=2 GLUSTER_SIDECAR_UNHEALTHY_SECONDS=3 GLUSTER_SIDECAR_ACCESS=open
export {environment}
"""
CONTAINERS = """bash -c '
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
    """Returns the IP address of the node's machine. Those of witnesses begin at .111."""
    return f"10.9.0.{10 + node % 900}"


def write_keys(folder: Path) -> None:
    """Creates the `ENCRYPTION_FOLDER` of machines that accept only TLS."""
    (folder / "plain").mkdir(parents=True)
    authority = new_authority("test")
    (folder / "ca.pem").write_text(authority.certificate)
    (folder / "own.pem").write_text("".join(new_certificate(authority, "machine")))
    (folder / "stage").write_text(Stage.REQUIRED)


@dataclass
class Machines(Namespaces):
    """The machines of one test. They are numbered like the nodes that they run."""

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
    births: dict[int, int] = field(default_factory=dict)
    guests: dict[int, tuple[str, ...]] = field(default_factory=dict)
    """The command that enters each virtual machine."""
    clocks: dict[int, float] = field(default_factory=dict)
    """The machines that get a clock of their own at their first boot, and the seconds that it is ahead."""
    checkout: Path = ROOT
    """Its `gluster_sidecar` replaces the image's."""
    keys: Path | None = None
    """What a machine boots with in its `ENCRYPTION_FOLDER`."""
    without_daemon: set[int] = field(default_factory=set)
    """The machines that only mount."""
    witnesses: set[int] = field(default_factory=set)
    """Those that `bare.start_volume` has added to pairs of copies."""

    def start_network(self) -> None:
        """Creates the machines' network. A pool without Kubernetes needs nothing else."""
        super().start_network()
        self.ip(BRIDGE, f"addr add {HUB}/24 dev br0")

    def require_tls(self) -> None:
        """Machines that boot from now on have keys and accept only TLS, as their sidecars would arrange."""
        self.keys = self.folder / "tls"
        write_keys(self.keys)

    def boot(self, machine: int, *, hosts: str, preparation: str, command: str, flags: str = "") -> None:
        if self.keys:
            preparation += f"\ncp -r {self.keys} .{ENCRYPTION_FOLDER}"
        super().boot(machine, hosts=hosts, preparation=preparation, command=command, flags=flags)

    def pod_name(self, node: int) -> str:
        return f"gluster-{node}-{self.births.get(node, 0)}"

    def power_on(self, node: int, flags: str = "", disk: Path | None = None) -> None:
        """Boots a machine. `flags` are extra mount options for its disk. `disk` replaces that disk."""
        if not self.home(node).exists():
            self.add(node, address(node))
            self.make_disk(node, self.disk_size, self.file_system)
            if node in self.clocks:
                (self.home(node) / "upper/etc").mkdir(parents=True)
                shift_root(self.home(node) / "upper", self.clocks[node])
        if disk:
            disk.replace(self.disk(node))
        preparation = AS_A_POD.format(
            hub=HUB,
            pki=self.folder / "pki",
            root=self.checkout,
            node=node,
            pod=self.pod_name(node),
            environment=self.environment,
        )
        has_daemon = node not in self.without_daemon
        command = CONTAINERS.format(sidecar=self.sidecar) if has_daemon else "sleep infinity"
        self.boot(node, hosts=self.hosts, preparation=preparation, command=command, flags=flags)
        if has_daemon:
            wait_for("its daemon runs", (self.files(node) / "run/daemon.pid").exists)

    def set_clock(self, node: int, seconds: float) -> None:
        """Steps a machine's clock to that far ahead. Its running programs follow if it is one of `clocks`."""
        shift_root(self.files(node), seconds)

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
        disk = str(self.disk(node))
        wait_for("its disk is free", lambda: not run("losetup", "--associated", disk))

    def shut_down(self, node: int) -> None:
        """Shuts down cleanly: the daemon stops glusterd and the brick, and marks the disk as clean."""
        self.signal(node, "daemon", signal.SIGTERM)
        ended = "kill -0 $(cat /run/daemon.pid) 2>/dev/null || echo ended"
        wait_for("its daemon has ended", lambda: self.shell(node, ended) == "ended\n")
        self.power_off(node)

    def lose_disk(self, node: int) -> None:
        """Replaces the node's disk with a blank one. The node must be off."""
        self.make_disk(node, self.disk_size, self.file_system)

    def enter(self, node: int) -> tuple[str, ...]:
        """Returns the prefix that runs a command as root on a machine, which may be a virtual one."""
        return self.guests.get(node) or ("nsenter", *self.into(node))

    def host_pid(self, node: int, program: str) -> int:
        """Returns the host's PID of the machine's newest process with that name."""
        return int(
            run("pgrep", "--ns", str(self.pid(node)), "--nslist", "pid", "--newest", "--exact", program)
        )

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
