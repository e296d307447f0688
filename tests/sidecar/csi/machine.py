"""One machine as the driver sees it, with the image's own programs: glusterd, FUSE, holder, plugin.

It is a mount, process and network namespace over the image's root file system. There is no Kubernetes, so the
test plays the kubelet and the containers. Propagation between the mount namespaces of two pods is not
simulated (the lab has it). The holder runs in the machine's namespace, and a "container" is a separate
namespace that receives mounts from it. All mounts are shared, as runc sets up the root of a container with a
Bidirectional mount.
"""

from __future__ import annotations

import os
import shutil
import signal
import subprocess
import tempfile
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from typing import Final

import gluster_sidecar
from gluster_sidecar.contract import driver_folder, driver_name
from gluster_sidecar.csi import rpc, session
from gluster_sidecar.csi.leftovers import KEEPER_SOCKET

from lab import rootfs
from tests import waiting

PODS: Final = "/var/lib/kubelet/pods"
SOCKET: Final = f"{driver_folder('default')}/csi.sock"
SECONDS: Final = 60
ABORT_MOUNTS: Final = (
    "for place in $(grep -o '/run/gluster-clients/[^ ]* fuse' /proc/mounts | cut -d ' ' -f 1);"
    " do umount --force --lazy --no-canonicalize $place; done"
)
"""For a shell beside a holder."""

INIT: Final = """
set -e
mount --make-rprivate /
mount -t tmpfs tmpfs {folder}
mkdir {folder}/upper {folder}/work {folder}/root
mount -t overlay overlay -o lowerdir={rootfs},upperdir={folder}/upper,workdir={folder}/work {folder}/root
cd {folder}/root
mount -t proc proc proc; mount --rbind /dev dev; mount --rbind /sys sys
mount -t tmpfs tmpfs run; mount -t tmpfs tmpfs tmp
mkdir -p data var/lib/kubelet/pods var/lib/kubelet/plugins_registry src
truncate -s 600M {folder}/disk.img; mkfs.ext4 -q {folder}/disk.img; mount -o loop {folder}/disk.img data
mount --bind {package} usr/lib/python3/dist-packages/gluster_sidecar
mount -t tmpfs kubelet var/lib/kubelet; mkdir -p var/lib/kubelet/pods var/lib/kubelet/plugins_registry
ip link set lo up
echo "127.0.0.1 localhost member" > etc/hosts
mkdir -p old; pivot_root . old
exec /bin/bash -c '
umount -l /old; mount --make-rshared /
mkdir -p /run/gluster /var/log/glusterfs/bricks
glusterd
export GLUSTER_CSI_MACHINE=kn1
again() {{ while :; do [ -e /run/go-$1 ] && (echo $BASHPID >/run/$1.pid; exec "${{@:2}}"); sleep 0.1; done; }}
again plugin python3 -c "$PLUGIN" >>/run/plugin.log 2>&1 &
again holder python3 -c "$HOLDER" >>/run/holder.log 2>&1 &
while :; do wait -n || sleep 0.2; done'
"""

HOLDER: Final = """
import logging, pathlib, sys, threading
from gluster_sidecar import contract
from gluster_sidecar.csi import hold
from gluster_sidecar.csi.holder.service import Holder
from gluster_sidecar.csi.target_store import Record
from gluster_sidecar.common.system import signals
logging.basicConfig(stream=sys.stderr, level=logging.INFO)
stop = threading.Event()
signals.on_stop(stop.set)
folder = pathlib.Path(contract.driver_folder("default"))
folder.mkdir(parents=True, exist_ok=True)
record = Record(folder / "published.json")
holder = Holder(hold.PLACE, hold.LOGS, record, lambda: ["member"], contract.KUBELET_FOLDER)
holder.on_subpath_gone = lambda use, subpath: logging.warning("gone: %s", subpath.point)
hold.hold(holder, folder, stop)
"""
"""`gluster_sidecar.csi.hold` without an API server to ask for addresses."""
PLUGIN: Final = Path(__file__).with_name("only_node.py").read_text()


wait_for = partial(waiting.wait_for, seconds=SECONDS, step=0.05)


@dataclass
class Container:
    """A mount namespace that got a target's mount, as a container gets it from its runtime."""

    machine: Machine
    process: subprocess.Popen[bytes]

    def shell(self, script: str) -> subprocess.CompletedProcess[str]:
        return self.machine.enter(self.pid(), script)

    def pid(self) -> int:
        """Returns the PID of the process inside, a descendant of nsenter."""
        return _child(_child(self.process.pid))

    def runs(self) -> bool:
        try:
            return Path(f"/proc/{self.pid()}/comm").read_text() == "sleep\n"
        except (OSError, IndexError):
            assert self.process.poll() is None, "the container ended"
            return False

    def stop(self) -> None:
        os.kill(self.pid(), signal.SIGKILL)
        self.process.wait()


class Machine:
    def __init__(self, folder: Path, rootfs: Path, package: Path) -> None:
        self._unshare = subprocess.Popen(
            [
                *("unshare", "--net", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc"),
                *("bash", "-c", INIT.format(folder=folder, rootfs=rootfs, package=package)),
            ],
            stdin=subprocess.DEVNULL,
            env={"PATH": "/usr/sbin:/usr/bin:/sbin:/bin", "HOLDER": HOLDER, "PLUGIN": PLUGIN},
        )
        try:
            self._set_up()
        except BaseException:
            self.stop()
            raise

    def _set_up(self) -> None:
        wait_for("glusterd answers", lambda: self._ok("gluster --timeout=5 --mode=script pool list"))
        self.shell(
            "gluster --mode=script volume create data member:/data/brick"
            " && gluster --mode=script volume start data"
        )
        self.start_holder()
        self.start_plugin()

    def init(self) -> int:
        """Process id of its PID 1."""
        return _child(self._unshare.pid)

    @property
    def root(self) -> Path:
        return Path(f"/proc/{self.init()}/root")

    @property
    def socket(self) -> Path:
        return Path(f"{self.root}{SOCKET}")

    def enter(self, pid: int, script: str, seconds: float = 60) -> subprocess.CompletedProcess[str]:
        return subprocess.run(
            ["nsenter", "-t", str(pid), "--mount", "--net", "--pid", "--root", "sh", "-c", f"cd /; {script}"],
            capture_output=True,
            text=True,
            timeout=seconds,
            stdin=subprocess.DEVNULL,
        )

    def shell(self, script: str) -> str:
        done = self.enter(self.init(), script)
        assert done.returncode == 0, f"{script}: {done.stdout}{done.stderr}"
        return done.stdout

    def _ok(self, script: str) -> bool:
        try:
            return self.enter(self.init(), script).returncode == 0
        except (IndexError, OSError):
            assert self._unshare.poll() is None, "the machine ended"
            return False

    # -- the driver's two halves

    def start_holder(self) -> None:
        self.shell("touch /run/go-holder")
        wait_for("the holder answers", lambda: self._ok(f"{ASK.format(folder=driver_folder('default'))}"))

    def start_plugin(self) -> None:
        self.shell("touch /run/go-plugin")
        registry = f"/var/lib/kubelet/plugins_registry/{driver_name('default')}-reg.sock"
        wait_for("the plugin serves", lambda: self._ok(f"test -S {registry} && test -S {SOCKET}"))

    def kill_holder(self) -> None:
        """Kills the holder and its clients, as the exit of its container would. It is not restarted."""
        self.shell("rm /run/go-holder; kill -9 $(cat /run/holder.pid)")

        def ended() -> bool:
            self.kill_clients()  # a client that is just starting gets its process name a moment later
            return self.clients() == []

        wait_for("what it started ends with it", ended)

    def end_holder(self) -> None:
        """Sends SIGTERM to the holder, as when its pod or machine shuts down. It is not restarted."""
        self.shell("rm /run/go-holder; kill -TERM $(cat /run/holder.pid)")

    def holder_runs(self) -> bool:
        return self._ok("grep -q '^State:.[RSD]' /proc/$(cat /run/holder.pid)/status")

    def kill_clients(self) -> None:
        self.shell("kill -9 $(pgrep -x -r S,R,D glusterfs) || true")

    def break_mounts(self) -> None:
        """Ends the clients' connections to the kernel, so that no successor can take them over."""
        self.shell(ABORT_MOUNTS)

    def await_keeper(self) -> None:
        def sessions(name: str) -> dict[str, str]:
            return session.offer_at(self.socket.with_name(name)).sessions

        wait_for("the plugin has the mounts", lambda: sessions(rpc.SOCKET) == sessions(KEEPER_SOCKET))

    @contextmanager
    def second_holder(self, variables: str = "") -> Iterator[Callable[[], str]]:
        """Runs a holder as another pod would, and yields a function that reads its log."""
        (self.root / "run/second.py").write_text(HOLDER)
        private = (
            "mount --make-private /; mount --make-rprivate /run; umount -l /run; mount -t tmpfs run /run"
        )
        script = f"exec </run/second.py; {private}; {variables} exec python3 -"
        pid = self.shell(
            f"unshare -m --propagation unchanged sh -c '{script}' >/tmp/second.log 2>&1 & echo $!"
        )
        try:
            yield (self.root / "tmp/second.log").read_text
        finally:
            self.shell(f"kill {pid}")
            wait_for("it ends", lambda: not self._ok(f"grep -q '^State:.[RSD]' /proc/{int(pid)}/status"))
            print((self.root / "tmp/second.log").read_text(), self.log())

    def kill_plugin(self) -> None:
        """Kills the plugin. A new one starts at once."""
        self.shell(f"rm {SOCKET}; kill -9 $(cat /run/plugin.pid)")
        self.start_plugin()

    def clients(self) -> list[str]:
        """Returns the PIDs of the FUSE clients. With one brick, no self-heal daemon shares their name."""
        return self.enter(self.init(), "pgrep -x -r S,R,D glusterfs").stdout.split()

    def log(self) -> str:
        return self.shell("tail -n 40 /run/holder.log /run/plugin.log")

    # -- what a kubelet and a runtime do

    def target(self, pod: str) -> str:
        folder = f"{PODS}/{pod}/volumes/kubernetes.io~csi/pv"
        self.shell(f"mkdir -p {folder}")
        return f"{folder}/mount"

    def container(self, target: str, *, propagation: str) -> Container:
        """Starts a container. `propagation` is rslave for HostToContainer, or rprivate for None."""
        script = (
            f"cd /; mkdir -p /mnt/volume; mount --make-rslave /; mount --rbind {target} /mnt/volume;"
            f"mount --make-{propagation} /mnt/volume; exec sleep infinity"
        )
        process = subprocess.Popen(
            [
                *("nsenter", "-t", str(self.init()), "--mount", "--net", "--pid", "--root"),
                # A separate PID namespace, as in any container. The holder sees it from the host's.
                *("unshare", "--mount", "--pid", "--fork", "--kill-child", "--propagation", "unchanged"),
                *("sh", "-c", script),
            ],
            stdin=subprocess.DEVNULL,
        )
        made = Container(self, process)
        wait_for("the container runs", made.runs)
        return made

    def stop(self) -> None:
        self._unshare.kill()
        self._unshare.wait()


ASK: Final = """python3 -c 'import pathlib; from gluster_sidecar.csi import rpc
rpc.call(pathlib.Path("{folder}") / rpc.SOCKET, "ping")'"""


@contextmanager
def running() -> Iterator[Machine]:
    """Yields a temporary machine with the shipped image and this checkout's sidecar. Raises LabError."""
    image = rootfs.image()
    folder = Path(tempfile.mkdtemp(prefix="gcsi-"))
    made = Machine(folder, image, Path(gluster_sidecar.__file__).parent)
    try:
        yield made
    finally:
        made.stop()
        shutil.rmtree(folder)


def _child(pid: int) -> int:
    """Returns the PID of the first child. Raises IndexError if there is none yet."""
    return int(Path(f"/proc/{pid}/task/{pid}/children").read_text().split()[0])


def available() -> str:
    """Why this cannot run here; empty if it can."""
    missing = [tool for tool in ("unshare", "nsenter", "pivot_root", "mkfs.ext4") if not shutil.which(tool)]
    return f"needs {', '.join(missing)}" if missing else ""
