"""`pulumi up` of the project on the lab, and the short report at the end of `make up`."""

from __future__ import annotations

import json
import os
import shutil
import subprocess
from collections.abc import Callable, Mapping
from pathlib import Path

from lab.cluster import Lab
from lab.errors import LabError
from lab.process import MARK, look

Say = Callable[[str], None]
SHIPPED = "dev"
STACK = "lab"
"""Its settings begin as a copy of the shipped ones. Git ignores the copy, because Pulumi rewrites it."""
SAMPLE_APP = "gluster-sample-app"
SAMPLE_CONTAINER = "app"
MOUNT = "/mnt/glusterfs"
EXAMPLE = "examples/claim.yaml"
CLASS = "gluster-shared"


def environment(lab: Lab) -> dict[str, str]:
    """Returns the environment for a `pulumi` that works on the lab and ends with it."""
    return {**os.environ, **lab.environment(), MARK: lab.paths.id}


def up(lab: Lab, project: Path, say: Say) -> None:
    """Runs `pulumi up` in the project's folder, with its output on the terminal. Raises LabError."""
    env = environment(lab)
    _quiet(["pulumi", "login", env["PULUMI_BACKEND_URL"]], project, env)
    copy_settings(project, say)
    _quiet(["pulumi", "stack", "select", "--create", STACK], project, env)
    if _abandoned(lab.paths.pulumi_state):
        _quiet(["pulumi", "cancel", "--yes", STACK], project, env)
    child = subprocess.Popen(["pulumi", "up", "--yes", "--skip-preview"], cwd=project, env=env)
    try:
        status = child.wait()
    except KeyboardInterrupt:
        # pulumi received the Ctrl-C too: it winds down its operations and saves its state.
        child.wait()
        raise
    if status != 0:
        raise LabError(f"pulumi up in {project} failed; the lab runs: `make shell`, then try `pulumi up`")


def copy_settings(project: Path, say: Say) -> None:
    """Gives the stack its settings if it has none, or says that the shipped ones have changed since."""
    shipped, own = (project / f"Pulumi.{name}.yaml" for name in (SHIPPED, STACK))
    origin = own.with_suffix(".origin")  # times say nothing, because Pulumi rewrites the copy
    if shipped.exists() and not own.exists():
        for copy in (origin, own):
            shutil.copyfile(shipped, copy)
    elif shipped.exists() and not (origin.exists() and origin.read_bytes() == shipped.read_bytes()):
        say(f"{shipped.name} has changed, but the lab's settings are in {own.name}: delete that to copy them")


def _quiet(argv: list[str], project: Path, env: Mapping[str, str]) -> None:
    done = subprocess.run(argv, cwd=project, env=env, capture_output=True, text=True)
    if done.returncode != 0:
        said = (done.stderr or done.stdout).strip().splitlines()
        raise LabError(f"{' '.join(argv)}: {said[-1] if said else done.returncode}")


def _abandoned(state: Path) -> bool:
    """Whether the stack is locked by a pulumi that was killed."""
    owners = [json.loads(file.read_text()).get("pid") for file in state.glob(".pulumi/locks/**/*.json")]
    return bool(owners) and not any(isinstance(pid, int) and look(pid) for pid in owners)


def report(lab: Lab, project: Path, parts: Mapping[str, str], say: Say) -> None:
    """Prints the pool, the volume, the sample app, a claim, which parts are real, and next steps."""
    for title, command in (
        ("Pool", ["gluster", "pool", "list"]),
        ("Volume", ["gluster", "volume", "info"]),
        ("Sample app", ["kubectl", "get", "pod", "-l", f"name={SAMPLE_APP}", "-o", "wide"]),
        (f"What it wrote to {MOUNT}", _in_sample_app("ls -l . | head -5; tail -n 2 $(ls -t | head -1)")),
        *_claim_example(lab, project),
    ):
        say(f"\n== {title}\n{_answer(lab, command)}")
    say("\n== In this run\n" + "\n".join(f"{part:22} {what}" for part, what in parts.items()))
    say(NEXT.rstrip())


def _claim_example(lab: Lab, project: Path) -> list[tuple[str, list[str]]]:
    """Applies the example of a claim, if the stack has the class that it names. Returns what shows it."""
    if not (project / EXAMPLE).exists() or not lab.kubectl("get", "sc", CLASS, "--ignore-not-found"):
        return []
    lab.kubectl("apply", "-f", str(project / EXAMPLE))
    _answer(lab, ["kubectl", "rollout", "status", "deployment/files", "--timeout=100s"])
    inside = ["kubectl", "exec", "deployment/files", "--", "sh", "-c", "df -h /data; cat /data/hello"]
    return [(f"A claim: {EXAMPLE}", ["kubectl", "get", "pvc", "files"]), ("In one of its two pods", inside)]


def _in_sample_app(script: str) -> list[str]:
    return [
        *("kubectl", "exec", f"deployment/{SAMPLE_APP}", "-c", SAMPLE_CONTAINER, "--"),
        *("sh", "-c", f"cd {MOUNT} && {script}"),
    ]


def _answer(lab: Lab, argv: list[str]) -> str:
    done = subprocess.run(
        [str(lab.paths.bin / argv[0]), *argv[1:]],
        env={**os.environ, **lab.environment()},
        capture_output=True,
        text=True,
        timeout=120,
    )
    return (done.stdout + done.stderr).strip() or "nothing"


NEXT = """
== Try
eval "$(make -s env)"                     # pulumi, kubectl and gluster, pointed at the lab
kubectl get rc,svc,endpointslices,pods,pvc -o wide
kubectl gluster status
kubectl gluster claims
pulumi config set nodeCount 6 && pulumi preview && pulumi up
lab power-off 3                           # then power-on 3; also cut, mend, lose-disk, pause-api
kubectl delete -f examples/claim.yaml     # a destroy refuses while claims exist
pulumi destroy
make down
"""
