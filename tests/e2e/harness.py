"""Runs the product's Pulumi program on a lab, as an operator would from the command line."""

from __future__ import annotations

import json
import os
import re
import shutil
import signal
import subprocess
import sys
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytest
from gluster_sidecar.contract import KIND_LABEL, node_of_host, settled_mark
from gluster_sidecar.contract.witnesses import is_witness

from lab import classes
from lab.cluster import Lab
from lab.errors import LabError
from lab.shutdown import NOT_ENDED
from tests import waiting
from tests.pulumi_costs import ONE_CHECKPOINT

ROOT = Path(__file__).resolve().parents[2]
STORAGE_CLASS = os.environ.get("LAB_STORAGE_CLASS", "")
"""The class of `lab.classes` that provides the disks of every stack. Empty for Google's disks."""
SAMPLE_APP = "deployment/gluster-sample-app"
WITNESSES = "role=gluster-witness"
GLUSTER_PODS = ("get", "pods", "-l", "role in (gluster,gluster-witness)", "-o", "name")
CLIENT_PODS = ("get", "pods", "-l", "name=gluster-client", "-o", "name")
CLIENT = "hostname; cat /etc/hosts; grep -h '^\\[.*] [WE] ' /var/log/glusterfs/clients/*.log | tail -n 60"
CRASH = re.compile(
    r"^(?:\S+ ended with status|F\d{4} ).*|^(?:fatal error|panic):(?:.*\n){1,30}", re.MULTILINE
)
"""A panic comes with the start of its stack."""
PROJECT_FILES = (
    "__main__.py",
    "gluster_stack",
    "sidecar",
    "Pulumi.yaml",
    "Pulumi.dev.yaml",
    "requirements.txt",
)


def wait_for(what: str, condition: Callable[[], bool], seconds: float = 1200) -> float:
    return waiting.wait_for(what, condition, seconds)


def prioritize(pid: int) -> None:
    """Gives the process's session four times the usual share of a busy CPU (autogroup, sched(7)).

    These tests run one after the other, so they decide when `make real` ends. With the usual share, Pulumi
    gets no more than each brick of the tests beside them.
    """
    with suppress(OSError):  # the kernel has no autogroups, or the process has ended
        Path(f"/proc/{pid}/autogroup").write_text("-6")


@dataclass(frozen=True)
class Stack:
    """The product's program on the lab's engine, in a copy of the project so that the checkout's own
    stack settings stay as they are."""

    lab: Lab
    project: Path
    quick: bool = True
    """Whether a run that should succeed gets priority and saves its state only once. Not for measurements."""

    def pulumi(self, *words: str, ok: bool = True) -> str:
        """Returns Pulumi's output. After ten minutes it sends Ctrl-C, which leaves no lock behind."""
        quick = self.quick and ok
        with self.start(*words, **(ONE_CHECKPOINT if quick else {})) as process:
            if quick:
                prioritize(process.pid)
            try:
                output, _ = process.communicate(timeout=600)
            except subprocess.TimeoutExpired:
                os.killpg(process.pid, signal.SIGINT)
                output, _ = process.communicate(timeout=120)
                pytest.fail(f"pulumi {' '.join(words)}: not within 600 s\n{output[-6000:]}")
        if ok and process.returncode != 0:
            pytest.fail(f"pulumi {' '.join(words)}: {process.returncode}\n{output[-6000:]}")
        return output

    def cancel(self) -> None:
        """Recovers from `kill -9` as docs/how-to/pulumi-killed.md describes."""
        if "failed to load checkpoint: EOF" in self.pulumi("cancel", "--yes", ok=False):
            (self.lab.paths.pulumi_state / ".pulumi/stacks/gluster-stack/dev.json.attrs").unlink()
            self.pulumi("cancel", "--yes")

    def start(self, *words: str, **variables: str) -> subprocess.Popen[str]:
        """Starts Pulumi in the background, for a test that interrupts it."""
        if words[0] not in ("config", "preview") and words[:2] != ("stack", "output"):
            self._applied.unlink(missing_ok=True)
        return subprocess.Popen(
            ["pulumi", *words],
            cwd=self.project,
            env={**os.environ, **self.lab.environment(), **variables},
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            start_new_session=True,  # its own process group, and its own share of the processors (autogroup)
        )

    def set(self, **config: object) -> None:
        for key, value in config.items():
            self.pulumi("config", "set", key, value if isinstance(value, str) else json.dumps(value))

    def preview(self) -> dict[str, Any]:
        output = self.pulumi("preview", "--json")
        return json.loads(output[output.index("{") :])  # standard error may come first

    def up(self) -> str:
        output = self.pulumi("up", "--yes", "--skip-preview")
        self._applied.write_text(self._settings())
        return output

    def ensure_up(self) -> None:
        """Skips an `up` that would only repeat the last one. Tests undo their own changes to its objects."""
        if not self._applied.exists() or self._applied.read_text() != self._settings():
            self.up()

    @property
    def _applied(self) -> Path:
        return self.project / ".applied-settings"

    def _settings(self) -> str:
        return "".join(file.read_text() for file in sorted(self.project.glob("Pulumi*.yaml")))

    def destroy(self) -> None:
        self.pulumi("destroy", "--yes", "--skip-preview")

    @contextmanager
    def recreated(self, **config: object) -> Iterator[None]:
        """Replaces the cluster with a new one, for settings that cannot change. Destroys that one after the
        block and restores the settings, unless the block fails: the report shall show the cluster."""
        file = self.project / "Pulumi.dev.yaml"
        usual = file.read_text()
        self.destroy()
        self.set(**config)
        self.up()
        wait_for("status is healthy", lambda: self.status()["exitCode"] == 0)
        wait_for("the sample app is ready", lambda: self.ready(self.app_pod()))
        yield
        self.destroy()
        file.write_text(usual)

    def kubectl(self, *words: str) -> str:
        return self.lab.kubectl(*words)

    def pods(self, selector: str = "role=gluster") -> dict[str, str]:
        """Names and UIDs of the gluster pods that have not ended and are not going away."""
        text = self.kubectl(
            *("get", "pods", "-l", selector, NOT_ENDED, "--no-headers", "-o"),
            "custom-columns=:.metadata.name,:.metadata.uid,:.metadata.deletionTimestamp",
        )
        return {w[0]: w[1] for line in text.splitlines() if (w := line.split())[2] == "<none>"}

    def pod(self, node: int) -> str:
        """Name of the node's pod; empty while there is none."""
        return next(iter(self.pods(f"name=gluster-node-{node}")), "")

    def containers(self, node: int) -> str:
        """Ids of the containers that the node's pod runs, or ran last."""
        ids = "{.items[*].status.containerStatuses[*].containerID}"
        return self.kubectl("get", "pods", "-l", f"name=gluster-node-{node}", "-o", f"jsonpath={ids}")

    def machine(self, pod: str) -> int:
        """Number of the lab's machine that the pod runs on."""
        name = self.kubectl("get", "pod", pod, "-o", "jsonpath={.spec.nodeName}")
        return int(name.removeprefix("kn"))

    def ready(self, pod: str) -> bool:
        status = '{.status.conditions[?(@.type=="Ready")].status}'
        command = ("get", "pod", pod, "--ignore-not-found", "-o", f"jsonpath={status}")
        return bool(pod) and self.kubectl(*command) == "True"

    def gluster(self, *words: str, node: int = 1) -> str:
        return self.kubectl(
            "exec", self.pod(node), "-c", "glusterd", "--", "gluster", "--mode=script", *words
        )

    def data(self, configmap: str, key: str) -> str:
        return self.kubectl(
            "get", "configmap", configmap, "--ignore-not-found", "-o", f"jsonpath={{.data.{key}}}"
        )

    def settled(self) -> str:
        """Returns the plan's nodes if the plan is settled, otherwise an empty string."""
        plan = json.loads(self.kubectl("get", "configmap", "gluster-plan", "-o", "jsonpath={.data}"))
        holds = self.data("gluster-settled", "settled") == settled_mark(plan)
        return str(plan["nodes"]) if holds else ""

    def command(self, *words: str) -> str:
        """Returns the output of `kubectl gluster`, whatever its exit code."""
        with self.started(*words) as process:
            return process.communicate()[0]

    def checked(self, *words: str, code: int = 0, seconds: float = 900) -> str:
        """Prints and returns both outputs of `kubectl gluster`, which must end with that code."""
        with self.started(*words, stderr=subprocess.STDOUT) as process:
            try:
                output = process.communicate(timeout=seconds)[0]
            finally:
                process.kill()
        print(f"$ kubectl gluster {' '.join(words)}\n{output}")
        assert process.returncode == code, output
        return output

    @contextmanager
    def opened(self, *words: str) -> Iterator[str]:
        """Yields the address that `kubectl gluster` prints. It serves until the block ends."""
        with self.started(*words) as process:
            assert process.stdout
            try:
                yield process.stdout.readline().split()[-1]
            finally:
                process.send_signal(signal.SIGINT)

    def started(self, *words: str, stderr: int | None = None) -> subprocess.Popen[str]:
        """Starts `kubectl gluster`."""
        command = [sys.executable, "-m", "gluster_sidecar.cli", *words]
        env = {**os.environ, "PYTHONPATH": str(ROOT / "sidecar"), **self.lab.environment()}
        return subprocess.Popen(
            command, env=env, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=stderr, text=True
        )

    def status(self) -> dict[str, Any]:
        return dict(json.loads(self.command("status", "-o", "json")))

    def in_sync(self) -> int:
        """How many copies are known to have every write, less one for each witness that is not."""
        bricks, known = (self.data("gluster-status", key).split() for key in ("bricks", "whole"))
        return len(known) - sum(is_witness(node_of_host(word)) for word in bricks)

    def app(self, script: str) -> str:
        """Runs a shell script in the sample app."""
        return self.kubectl("exec", SAMPLE_APP, "--", "sh", "-c", script)

    def app_pod(self) -> str:
        """Name of the sample app's pod; empty while there is none."""
        return next(iter(self.pods("name=gluster-sample-app")), "")

    def brick(self, script: str, node: int = 1) -> str:
        """Runs a shell script beside a node's glusterd."""
        return self.kubectl("exec", self.pod(node), "-c", "glusterd", "--", "sh", "-c", script)

    def as_it_is(self) -> str:
        """Returns basic diagnostics: the pods, our ConfigMaps, and the latest sidecar and client logs."""
        data = "jsonpath={range .items[*]}{.metadata.name}: {.data}{'\\n'}{end}"
        return self._restarts() + "\n".join(
            self._try(*command)
            for command in (
                ("get", "pods", "-o", "wide"),
                ("get", "configmaps", "-l", KIND_LABEL, "-o", data),
                ("logs", "deployment/gluster-controller", "--all-containers", "--tail=20"),
                *(("logs", pod, "-c", "sidecar", "--tail=20") for pod in self._try(*GLUSTER_PODS).split()),
                *(("exec", pod, "--", "sh", "-c", CLIENT) for pod in self._try(*CLIENT_PODS).split()),
            )
        )

    def _restarts(self) -> str:
        """A kubelet or containerd that has crashed explains many failures."""
        logs = sorted(self.lab.paths.logs.glob("kn*.log"))
        lines = (f"{log.stem}: {line}\n" for log in logs for line in CRASH.findall(log.read_text("latin-1")))
        return "".join(lines)

    def _try(self, *words: str) -> str:
        try:
            return self.kubectl(*words)
        except LabError as error:
            return f"{error}\n"

    def disks(self) -> list[Path]:
        """Returns the file or folder of every disk that exists."""
        local = (path for node in self.lab.nodes() for path in node.folder.glob(f"{classes.FOLDER}/*"))
        return [*self.lab.disks.rglob("*.img"), *local]

    def objects(self) -> str:
        kinds = (
            "rc,svc,endpointslices,pods,pvc,pv,configmaps,leases,serviceaccounts,roles,rolebindings,"
            "storageclasses,resourcequotas,endpoints,podtemplates"
        )
        return self.kubectl("get", kinds, "-o", "name")


def new_stack(lab: Lab, project: Path, name: str = "dev") -> Stack:
    """A stack of that name, with the settings of `dev`; `project` is an empty folder for it."""
    for file in PROJECT_FILES:
        source = ROOT / file
        if source.is_dir():
            ignored = shutil.ignore_patterns("__pycache__", "*.egg-info")
            shutil.copytree(source, project / file, ignore=ignored)
        else:
            shutil.copy2(source, project / file.replace(".dev.", f".{name}."))
    (project / ".venv").symlink_to(ROOT / ".venv")
    stack = Stack(lab, project)
    stack.pulumi("stack", "init", name)
    if STORAGE_CLASS:
        stack.set(storageClass=STORAGE_CLASS)
    return stack
