"""Real glusterd daemons and real sidecars in network namespaces, around a real API server.

Each node runs the programs of the shipped image, on an overlay of its file system. A pool starts in seconds:
there is no kubelet, so the test writes each pod's status itself. Containers, Services, DNS and scheduling are
not simulated (the lab has them). Each node has its own PID 1 and mounts; killing that is a power cut.
"""

from __future__ import annotations

import json
import secrets
import shutil
import signal
import subprocess
import sys
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from gluster_sidecar.contract import (
    AUTHORITY,
    CLIENT_CERTIFICATE,
    CLUSTER_LABEL,
    DRAIN_FINALIZER,
    KIND_LABEL,
    NODE_LABEL,
    PLAN_NAME,
    SETTLED_NAME,
    STATUS_NAME,
    Kind,
    MemberKey,
    PlanKey,
    SettledKey,
    controller_name,
    format_nodes,
    member_name,
    settled_mark,
)
from gluster_sidecar.settings import Settings

from lab import rootfs
from lab import tools as lab_tools
from lab.waiting import looks
from tests.integration import api

ROOT = Path(__file__).resolve().parents[2]
TOKEN = "integration"
HUB = "10.9.0.1"
DISK_SIZE = "1G"
PATIENCE = 900
"""The timeout in seconds. Most waits take a few, or a hundred times as many on a busy machine. glusterd
releases a stale volume lock after three minutes, and abandons an unanswered probe after two."""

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
LOCKED = "Another transaction is in progress"
LOCAL_HOSTS = "127.0.0.1 localhost\n"
SIDECAR = "python3 -m gluster_sidecar >>/var/log/sidecar.log 2>&1 & echo $! > /run/sidecar.pid"


def address(node: int) -> str:
    """Returns the IP address of the node's machine."""
    return f"10.9.0.{10 + node}"


def run(*command: str, text: str | None = None) -> str:
    """Standard output; raises CalledProcessError with standard error in its notes."""
    try:
        return subprocess.run(
            command, input=text, capture_output=True, text=True, check=True, timeout=600
        ).stdout
    except subprocess.CalledProcessError as error:
        error.add_note(error.stderr)
        raise


def _start(log: Path, *command: str) -> subprocess.Popen[bytes]:
    """Starts a command in its own session. The command is killed if this process exits first.

    Linux may divide CPU time among sessions (autogroup, sched(7)), and every brick creates one. In our
    session, all glusterd processes and the API server together would get as much as a single brick.
    """
    with log.open("ab") as file:
        return subprocess.Popen(
            ["setpriv", "--pdeathsig", "KILL", *command],
            stdout=file,
            stderr=file,
            stdin=subprocess.DEVNULL,
            start_new_session=True,
        )


def wait_for(what: str, condition: Callable[[], bool], seconds: float = PATIENCE) -> None:
    """Raises AssertionError with `what` if `condition` does not hold within `seconds`."""
    for waited in looks(step=0.4):  # polling costs the API server more than it costs the test
        if condition():
            return
        assert waited < seconds, f"not within {seconds:.0f} s: {what}"


def once_unlocked(ask: Callable[[], str]) -> str:
    """Calls `ask` until no other command holds the volume lock, and returns the output. Raises any other
    error of `ask`."""
    answers: list[str] = []

    def unlocked() -> bool:
        try:
            answers.append(ask())
        except subprocess.CalledProcessError as refused:
            if LOCKED not in refused.stdout + refused.stderr:
                raise
            return False
        return LOCKED not in answers[-1]

    wait_for("the volume is unlocked", unlocked)
    return answers[-1]


def declared(
    kind: str, name: str, labels: Mapping[str, str], finalizers: tuple[str, ...] = (), **rest: object
) -> dict[str, Any]:
    """Returns the manifest of a Kubernetes object."""
    meta = {"name": name, "namespace": "default", "labels": labels, "finalizers": list(finalizers)}
    return {"apiVersion": "v1", "kind": kind, "metadata": meta, **rest}


def guarded(node: int) -> list[dict[str, Any]]:
    """Returns a node's controller and claim, with the fields that sidecars read. No controller runs here."""
    name = controller_name(node)
    labels = {CLUSTER_LABEL: Settings().cluster_name, NODE_LABEL: str(node)}
    template = {"metadata": {"labels": labels}, "spec": {"containers": [{"name": "x", "image": "x"}]}}
    room = {"requests": {"storage": DISK_SIZE}}
    return [
        declared("ReplicationController", name, labels, spec={"selector": labels, "template": template}),
        declared(
            "PersistentVolumeClaim", name, labels, spec={"accessModes": ["ReadWriteOnce"], "resources": room}
        ),
    ]


@dataclass
class Pool:
    folder: Path
    kube: Path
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
    encryption: str = ""
    """The value of `PlanKey.ENCRYPTION`."""
    name: str = field(default_factory=lambda: f"it{secrets.token_hex(2)}")
    processes: dict[str, subprocess.Popen[bytes]] = field(default_factory=dict)
    births: dict[int, int] = field(default_factory=dict)

    # -- the API server ------------------------------------------------------------------------------

    def start_network(self) -> None:
        """Creates the machines' network. A pool without Kubernetes needs nothing else."""
        hub = f"{self.name}-hub"
        run("ip", "netns", "add", hub)
        run("ip", "-n", hub, "link", "set", "lo", "up")
        run("ip", "-n", hub, "link", "add", "br0", "type", "bridge")
        run("ip", "-n", hub, "addr", "add", f"{HUB}/24", "dev", "br0")
        run("ip", "-n", hub, "link", "set", "br0", "up")

    def start(self) -> None:
        self._keys()
        self.start_network()
        pki = self.folder / "pki"
        client = "http://127.0.0.1:2379"
        self._spawn(
            "etcd",
            *("etcd", "--data-dir", str(self.folder / "etcd"), "--unsafe-no-fsync", "--log-level", "warn"),
            *("--listen-client-urls", client, "--advertise-client-urls", client),
            *("--listen-peer-urls", "http://127.0.0.1:2380"),
        )
        self._spawn(
            "api",
            *(str(self.kube), "kube-apiserver", f"--etcd-servers={client}", f"--advertise-address={HUB}"),
            *(
                "--authorization-mode=RBAC",
                f"--token-auth-file={pki}/tokens",
                f"--cert-dir={self.folder}/certs",
            ),
            *(f"--tls-cert-file={pki}/api.crt", f"--tls-private-key-file={pki}/api.key"),
            *(f"--service-account-key-file={pki}/sa.pub", f"--service-account-signing-key-file={pki}/sa.key"),
            *("--service-account-issuer=https://pool.invalid", "--service-cluster-ip-range=10.96.0.0/16"),
            "--disable-admission-plugins=ServiceAccount",
        )
        wait_for("the API server", lambda: self._answers("get", "--raw", "/readyz"))
        wait_for("the namespace", lambda: self._answers("get", "namespace", "default"))
        self._spawn("proxy", *self.kubectl_program(), "proxy", f"--unix-socket={self._proxy}")
        wait_for("the proxy", lambda: "Starting to serve" in (self.folder / "proxy.log").read_text())
        kinds = {STATUS_NAME: Kind.STATUS, SETTLED_NAME: Kind.SETTLED}
        self.apply(*(declared("ConfigMap", name, {KIND_LABEL: kind}) for name, kind in kinds.items()))

    @property
    def _proxy(self) -> Path:
        """The proxy's socket. It is outside `folder` because a socket path is limited to 107 bytes."""
        return Path(f"/run/{self.name}-api.sock")

    def _keys(self) -> None:
        pki = self.folder / "pki"
        pki.mkdir()
        run("openssl", "genrsa", "-out", f"{pki}/sa.key", "2048")
        run("openssl", "rsa", "-in", f"{pki}/sa.key", "-pubout", "-out", f"{pki}/sa.pub")
        # fmt: off
        run("openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-days", "2", "-subj", "/CN=pool",
            "-addext", f"subjectAltName=IP:{HUB}", "-keyout", f"{pki}/api.key", "-out", f"{pki}/api.crt")
        # fmt: on
        shutil.copy(pki / "api.crt", pki / "ca.crt")
        (pki / "tokens").write_text(f"{TOKEN},admin,admin,system:masters\n")
        (pki / "token").write_text(TOKEN)

    def _spawn(self, name: str, *command: str) -> None:
        self.processes[name] = _start(
            self.folder / f"{name}.log", "ip", "netns", "exec", f"{self.name}-hub", *command
        )

    def stop(self) -> None:
        for process in reversed(self.processes.values()):
            if process.poll() is None:
                process.kill()
            process.wait()
        self._proxy.unlink(missing_ok=True)
        for netns in run("ip", "netns", "list").split():
            if netns.startswith(f"{self.name}-"):
                run("ip", "netns", "del", netns)

    def kubectl(self, *words: str, text: str | None = None) -> str:
        return run(*self.kubectl_program(), *words, text=text)

    def kubectl_program(self) -> tuple[str, ...]:
        """`kubectl` as an administrator of the pool's API server."""
        return (
            *("ip", "netns", "exec", f"{self.name}-hub", str(self.kube), "kubectl", "--token", TOKEN),
            *("--server", f"https://{HUB}:6443", "--certificate-authority", f"{self.folder}/pki/ca.crt"),
        )

    def _answers(self, *words: str) -> bool:
        try:
            return bool(self.kubectl(*words))
        except subprocess.CalledProcessError:
            return False

    def apply(self, *objects: dict[str, Any]) -> None:
        """Applies the objects in order, within milliseconds of each other."""
        whole = {"apiVersion": "v1", "kind": "List", "items": list(objects)}
        without_schema = ("--validate=false", "--openapi-patch=false")  # fetching it costs more than the rest
        self.kubectl("apply", *without_schema, "-f", "-", text=json.dumps(whole))

    # -- what a kubelet and the stack would do ---------------------------------------------------------

    def pod_name(self, node: int) -> str:
        return f"gluster-{node}-{self.births.get(node, 0)}"

    def announce(self, node: int, *, ready: bool = True) -> None:
        """Writes the node's pod and its status, as a kubelet would. `ready` sets the Ready condition."""
        name = self.pod_name(node)
        labels = {"role": "gluster", "environment": "test", NODE_LABEL: str(node)}
        spec = {"nodeName": f"kn{node}", "containers": [{"name": "x", "image": "x"}]}
        self.apply(declared("Pod", name, labels, spec=spec))
        condition = {"type": "Ready", "status": str(ready)}
        status = {"phase": "Running", "hostIP": address(node), "conditions": [condition]}
        self.kubectl(
            "patch", "pod", name, "--subresource=status", "--type=merge", "-p", json.dumps({"status": status})
        )

    def want(
        self,
        *nodes: int,
        spares: tuple[int, ...] = (),
        grace: int | None = None,
        hold_op_version: bool = False,
    ) -> None:
        """Declares the nodes as `pulumi up` does: members first, then the plan, then the deletions."""
        have = {int(n.rpartition("-")[2]) for n in self.names("configmap", f"{KIND_LABEL}={Kind.MEMBER}")}
        objects = []
        for node in sorted({*nodes, *spares} - have):
            objects += guarded(node)
            data = {MemberKey.NODE: str(node), **({MemberKey.SPARE: "true"} if node in spares else {})}
            labels = {KIND_LABEL: Kind.MEMBER, NODE_LABEL: str(node)}
            objects.append(declared("ConfigMap", member_name(node), labels, (DRAIN_FINALIZER,), data=data))
        wanted = {PlanKey.NODES: format_nodes(nodes), PlanKey.SPARES: format_nodes(spares)}
        if grace is not None:
            wanted[PlanKey.GRACE] = str(grace)
        if hold_op_version:
            wanted[PlanKey.HOLD_OP_VERSION] = "true"
        if self.encryption:
            wanted[PlanKey.ENCRYPTION] = self.encryption
            keys = (AUTHORITY, CLIENT_CERTIFICATE)
            self.apply(*(declared("Secret", name, {}) for name in keys))
        self.apply(*objects, declared("ConfigMap", PLAN_NAME, {KIND_LABEL: Kind.PLAN}, data=wanted))
        for node in sorted(have - {*nodes, *spares}):
            self.kubectl("delete", "configmap", member_name(node), "--wait=false")

    def names(self, kind: str, selector: str) -> list[str]:
        return self.kubectl("get", kind, "-l", selector, "-o", "jsonpath={.items[*].metadata.name}").split()

    def data(self, name: str) -> dict[str, str]:
        return dict(api.get(self._proxy, f"configmaps/{name}").get("data", {}))

    def settled(self, *nodes: int) -> None:
        wait_for(f"nodes {nodes} settled", lambda: self.is_settled(*nodes))

    def is_settled(self, *nodes: int) -> bool:
        plan, said = self.data(PLAN_NAME), self.data(SETTLED_NAME).get(SettledKey.SETTLED)
        return plan.get("nodes") == format_nodes(nodes) and said == settled_mark(plan)

    # -- machines ----------------------------------------------------------------------------------------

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
        self.processes[f"n{node}"] = _start(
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
            self.shell(node, f'python3 -c "{FORGET}"')
        for node in nodes:
            self.power_off(node)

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
        return run("nsenter", *self.into(node), *command)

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


@contextmanager
def unstarted(
    folder: Path,
    *,
    environment: str = "",
    sidecar: str = SIDECAR,
    hosts: str = LOCAL_HOSTS,
    rootfs: Path | None = None,
    file_system: str = "ext4",
) -> Iterator[Pool]:
    """Yields a pool in which nothing runs yet, and removes it afterwards. Raises LabError."""
    found = parts()
    pool = Pool(folder, found.kube, rootfs or found.rootfs, environment, sidecar, hosts, file_system)
    try:
        yield pool
    finally:
        pool.stop()


@contextmanager
def running(
    folder: Path, *nodes: int, environment: str = "", file_system: str = "ext4", disk_size: str = DISK_SIZE
) -> Iterator[Pool]:
    """Yields a pool in which these machines run and have a pod, and removes it afterwards. Raises
    LabError."""
    with unstarted(folder, environment=environment, file_system=file_system) as pool:
        pool.disk_size = disk_size
        pool.start()
        for node in nodes:
            pool.power_on(node)
            pool.announce(node)
        yield pool


@dataclass(frozen=True)
class Parts:
    kube: Path
    rootfs: Path


def parts() -> Parts:
    """Returns the lab's Kubernetes binary and root file system. Raises LabError."""
    tools = lab_tools.ensure(lambda line: print(line, file=sys.stderr, flush=True))
    return Parts(tools.kube, rootfs.ensure(tools, print))
