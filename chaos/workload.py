"""The clients: pods that change files in new claims and log what was acknowledged. The logs are on the
machines and outlive the pods. Each machine has a writer with its own folder, and a contender in a shared one.
Every pod mounts a claim with a home and a spread one.
One machine has the cleanup client, which deletes the contenders' old files."""

from __future__ import annotations

import json
import os
import random
import shutil
from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager, suppress
from dataclasses import dataclass, field
from enum import StrEnum
from functools import partial
from itertools import cycle, product
from pathlib import Path
from threading import Lock
from typing import Any

from gluster_sidecar.contract import driver_name

from chaos import journal, resting
from chaos.scan import Tree, parse
from chaos.storage import holds
from lab.cluster import Lab
from lab.errors import LabError
from lab.images import PRODUCT
from lab.settings import NAMESPACE
from lab.stack import CLASS
from lab.waiting import wait_for

PROGRAM = (
    "__init__",
    "choose",
    "cleanup",
    "contender",
    "contents",
    "files",
    "locker",
    "resting",
    "scan",
    "sequences",
    "writer",
)
"""The modules that run in the pods."""
CLAIMS = HOMED, SPREAD = "chaos", "chaos-spread"
"""The second is also the name of its StorageClass."""
WHOLE_VOLUME = "glusterfs-cluster"
"""The stack's static claim."""
MOUNTS = "/mnt"
"""A pod has each claim in a folder of this."""
ANSWER_SECONDS = 60
HOME = "var/lib/chaos"
"""The folder on each machine that holds the program and the logs."""
TAIL = 100_000
"""The number of bytes at the end of a log that are searched for the last answer."""
RESTING_AT_ONCE = 10_000
"""The number of resting files that one command handles, so that it ends within kubectl's timeout."""


def install(home: Path) -> None:
    """Puts the writers' program into a folder."""
    shutil.rmtree(home, ignore_errors=True)
    (home / "chaos").mkdir(parents=True)
    for name in PROGRAM:
        shutil.copy(Path(__file__).with_name(f"{name}.py"), home / "chaos")


class Kind(StrEnum):
    """The program of a client."""

    WRITER = "writer"
    CONTENDER = "contender"
    CLEANUP = "cleanup"
    LOCKER = "locker"


@dataclass(frozen=True)
class Client:
    lab: Lab
    machine: int
    run: str
    """Names the run's folder in the claim."""
    kind: Kind
    claim: str

    @property
    def name(self) -> str:
        return f"chaos-{self.kind}-{self.machine}"

    @property
    def folder(self) -> str:
        return f"{MOUNTS}/{self.claim}/{self.run}/{self.name if self.kind is Kind.WRITER else 'shared'}"

    @property
    def _log(self) -> Path:
        return self.lab.paths.node(self.machine) / HOME / f"{self.kind}.log"

    def log(self) -> str:
        """Returns the log, which is empty if the program never started."""
        return self._log.read_text() if self._log.exists() else ""

    def answered(self) -> float:
        """Returns the time of the last answered operation."""
        text = self._log.read_bytes()[-TAIL:].decode(errors="replace") if self._log.exists() else ""
        return max((at for line in journal.lines(text) for at in journal.answered(line)), default=0.0)

    def start(self, seed: str) -> None:
        command = ["python3", "-B", "-m", f"chaos.{self.kind}", self.folder, f"/{HOME}/{self.kind}.log", seed]
        _apply(self.lab, self.name, self.machine, command)


def _apply(lab: Lab, name: str, machine: int, command: Sequence[str], claims: Sequence[str] = CLAIMS) -> None:
    container = {
        "name": "app",
        "image": PRODUCT,
        "imagePullPolicy": "IfNotPresent",
        "command": command,
        "workingDir": f"/{HOME}",
        "volumeMounts": [
            *(
                {"name": claim, "mountPath": f"{MOUNTS}/{claim}", "mountPropagation": "HostToContainer"}
                for claim in claims
            ),
            {"name": "home", "mountPath": f"/{HOME}"},
        ],
    }
    spec: dict[str, Any] = {
        "nodeName": f"kn{machine}",
        "containers": [container],
        "volumes": [
            *({"name": claim, "persistentVolumeClaim": {"claimName": claim}} for claim in claims),
            {"name": "home", "hostPath": {"path": f"/{HOME}"}},
        ],
        "tolerations": [{"operator": "Exists"}],  # the pod resumes when its machine is back
        "terminationGracePeriodSeconds": 30,
    }
    pod = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name}, "spec": spec}
    lab.kubectl("apply", "-f", "-", stdin=json.dumps(pod))


@dataclass(frozen=True)
class Found:
    """The volume after a run. A tree is None if nothing was read."""

    writers: Sequence[Tree | None]
    shared: Tree | None = None
    doubled: tuple[str, ...] = ()
    """The names that the top folder lists twice. The sample app opens its file there with O_CREAT, which no
    writer does with a file that exists."""
    damaged: tuple[str, ...] = ()
    """How the resting files differ from what was written."""


@dataclass(frozen=True)
class Workload:
    lab: Lab
    writers: tuple[Client, ...]
    contenders: tuple[Client, ...]
    cleanup: Client
    lockers: tuple[Client, ...] = ()
    resting_files: int = 0
    wrong_reads: list[str] = field(default_factory=list)
    _reading: Lock = field(default_factory=Lock)

    @property
    def all(self) -> tuple[Client, ...]:
        """The clients that work without a break, which the cleanup client does not."""
        return *self.writers, *self.contenders

    def hung(self, since: float) -> list[str]:
        """Returns the clients that got no answer after `since`, waiting up to `ANSWER_SECONDS`."""

        def silent() -> list[str]:
            return [client.name for client in self.all if client.answered() < since]

        with suppress(LabError):
            wait_for("all clients have answers", lambda: not silent(), ANSWER_SECONDS)
        return silent()

    def replace_pods(self, machine: int) -> None:
        """Does for a machine's ended pods what a StatefulSet would do."""
        ended = [client for client in (*self.all, self.cleanup, *self.lockers) if client.machine == machine]

        def replace() -> bool:
            names = (client.name for client in ended)
            self.lab.kubectl("delete", "pod", *names, "--ignore-not-found", "--timeout=120s")
            for client in ended:
                client.start(f"{client.run}-{machine}")
            return True

        wait_for(f"machine {machine} has new pods", lambda: holds(replace), 300)  # the API may be silent

    def stop(self) -> None:
        """Stops the clients. Each finishes its current operation first."""
        names = [client.name for client in (*self.all, self.cleanup, *self.lockers)]
        self.lab.kubectl("delete", "pod", *names, "--ignore-not-found", "--timeout=120s")

    def found(self) -> Found:
        """Reads the volume from a new pod that wrote nothing."""
        folders = [client.folder for client in (*self.writers, self.contenders[0])]
        with self._reader(*CLAIMS) as run:
            scans = [run("python3", "-B", "-m", "chaos.scan", folder) for folder in folders]
            damaged = self._on_resting_files(run, "compare")
        with self._reader(WHOLE_VOLUME) as run:
            top = Counter(run("ls", "-A", f"{MOUNTS}/{WHOLE_VOLUME}").splitlines())
        *writers, shared = (parse(json.loads(scan)) for scan in scans)
        return Found(
            writers,
            shared,
            tuple(entry for entry, count in top.items() if count > 1),
            (*self.wrong_reads, *damaged),
        )

    def read_resting_files(self) -> None:
        """Notes wrong contents. Other faults may cause errors meanwhile. Raises LabError."""
        if self.resting_files:
            with self._reading, self._reader(*CLAIMS) as run:
                lines = self._on_resting_files(run, "compare")
                self.wrong_reads.extend(line for line in lines if line.endswith(resting.WRONG))

    def create_resting_files(self) -> None:
        with self._reader(*CLAIMS) as run:
            self._on_resting_files(run, "create")
        os.sync()  # the machines share our kernel, so no power cut may undo these files

    def _on_resting_files(self, run: Callable[..., str], action: str) -> tuple[str, ...]:
        """Returns the lines that `chaos.resting` prints."""
        lines = list[str]()
        for claim, first in product(CLAIMS, range(0, self.resting_files, RESTING_AT_ONCE)):
            folder = f"{MOUNTS}/{claim}/{self.cleanup.run}/resting-{first}"
            count = min(RESTING_AT_ONCE, self.resting_files - first)
            lines += run("python3", "-B", "-m", "chaos.resting", action, folder, str(count)).splitlines()
        return tuple(lines)

    @contextmanager
    def _reader(self, *claims: str) -> Iterator[Callable[..., str]]:
        """Yields a function that runs a command in a new pod with these claims."""
        name = "chaos-reader"
        _apply(self.lab, name, self.writers[-1].machine, ["sleep", "infinity"], claims)
        try:
            self.lab.kubectl("wait", "--for=condition=Ready", f"pod/{name}", "--timeout=120s")
            yield partial(self.lab.kubectl, "exec", name, "--")
        finally:
            self.lab.kubectl("delete", "pod", name, "--grace-period=1", "--timeout=120s")


def _provision(lab: Lab, size: int) -> None:
    spreading = {
        "apiVersion": "storage.k8s.io/v1",
        "kind": "StorageClass",
        "metadata": {"name": SPREAD},
        "provisioner": driver_name(NAMESPACE),
        "parameters": {"placement": "spread"},
    }
    lab.kubectl("apply", "-f", "-", stdin=json.dumps(spreading))
    for name, storage_class in ((HOMED, CLASS), (SPREAD, SPREAD)):
        spec = {
            "storageClassName": storage_class,
            "accessModes": ["ReadWriteMany"],
            "resources": {"requests": {"storage": str(size)}},
        }
        claim = {
            "apiVersion": "v1",
            "kind": "PersistentVolumeClaim",
            "metadata": {"name": name},
            "spec": spec,
        }
        lab.kubectl("apply", "-f", "-", stdin=json.dumps(claim))
        lab.kubectl("wait", "--for=jsonpath={.status.phase}=Bound", f"pvc/{name}", "--timeout=120s")


@contextmanager
def at_work(lab: Lab, machines: Sequence[int], run: str, resting_files: int = 0) -> Iterator[Workload]:
    """Runs the clients. Their machines are cordoned meanwhile, so that no copy moves there.

    Their claims end in the trash, because they would block a destroy.
    """

    shared, other = random.Random(run).sample(CLAIMS, 2)

    def clients(kind: Kind, *claims: str) -> tuple[Client, ...]:
        return tuple(
            Client(lab, machine, run, kind, claim) for machine, claim in zip(machines, cycle(claims))
        )

    workload = Workload(
        lab,
        clients(Kind.WRITER, *CLAIMS),
        clients(Kind.CONTENDER, shared),
        clients(Kind.CLEANUP, shared)[0],
        clients(Kind.LOCKER, other),
        resting_files,
    )
    names = [f"kn{machine}" for machine in machines]
    lab.kubectl("cordon", *names)
    try:
        _provision(lab, (1 << 29) + 2 * resting.LARGEST_BYTES * resting_files)
        for machine in machines:
            install(lab.paths.node(machine) / HOME)
        if resting_files:
            workload.create_resting_files()
        for client in (*workload.all, workload.cleanup, *workload.lockers):
            client.start(f"{run}-{client.machine}")
        wait_for("all clients are at work", lambda: all(client.answered() for client in workload.all), 120)
        yield workload
    finally:
        with suppress(LabError):  # a hung client does not stop
            workload.stop()
            lab.kubectl("delete", "pvc", *CLAIMS, "--ignore-not-found", "--timeout=120s")
            lab.kubectl("delete", "storageclass", SPREAD, "--ignore-not-found")
        lab.kubectl("uncordon", *names)
