"""A stack that a release has made with its own program and image, and a record of its pods meanwhile."""

from __future__ import annotations

import json
import os
import shutil
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from gluster_sidecar.contract import NODE_LABEL

from lab.settings import NAMESPACE
from tests.e2e.harness import ROOT, Stack, wait_for

PROGRAM = ("__main__.py", "Pulumi.yaml", "requirements.txt", "gluster_stack", "sidecar/gluster_sidecar")


def check_out(source: Path, project: Path) -> None:
    """Puts a release's program into the project, in place of the one that is there. Its packages lie beside
    `__main__.py`, where Python finds them before the installed ones."""
    for name in PROGRAM:
        target = project / Path(name).name
        if (source / name).is_dir():
            shutil.rmtree(target, ignore_errors=True)
            shutil.copytree(source / name, target, ignore=shutil.ignore_patterns("__pycache__"))
        else:
            shutil.copy(source / name, target)
    if not (project / ".venv").exists():
        (project / ".venv").symlink_to(ROOT / ".venv")


@dataclass
class History:
    """Every state that the nodes' pods have had, in the order of the API server."""

    changes: list[dict[str, Any]] = field(default_factory=list)

    def pods_per_node(self) -> dict[int, int]:
        seen = {(_node(pod), pod["metadata"]["uid"]) for pod in self._pods()}
        return {node: sum(node == other for other, _ in seen) for node, _ in seen}

    def disrupted(self) -> set[str]:
        """Returns the pods that Kubernetes has preempted or evicted, each with the reason."""
        return {
            f"{pod['metadata']['name']}: {condition['reason']}"
            for pod in self._pods()
            for condition in pod["status"].get("conditions", ())
            if condition["type"] == "DisruptionTarget"
        }

    def down_together(self, nodes: int, replication: int) -> set[tuple[int, ...]]:
        """Returns the nodes of one replica set that were without a ready pod at the same moment."""
        up, found = dict[str, int](), set[tuple[int, ...]]()
        for number, pod in enumerate(self._pods(), start=1):
            up.pop(pod["metadata"]["uid"], None)
            if _is_up(pod):
                up[pod["metadata"]["uid"]] = _node(pod)
            if number >= nodes:  # the watch begins with one line for each pod
                sets = (range(first, first + replication) for first in range(1, nodes + 1, replication))
                down = (tuple(sorted({*one} - {*up.values()})) for one in sets)
                found |= {some for some in down if len(some) > 1}
        return found

    def _pods(self) -> Iterator[dict[str, Any]]:
        return (change["object"] for change in self.changes)


def _node(pod: dict[str, Any]) -> int:
    return int(pod["metadata"]["labels"][NODE_LABEL])


def _is_up(pod: dict[str, Any]) -> bool:
    conditions = {one["type"]: one["status"] for one in pod["status"].get("conditions", ())}
    return conditions.get("Ready") == "True" and "deletionTimestamp" not in pod["metadata"]


@contextmanager
def watched(stack: Stack) -> Iterator[History]:
    """Yields a history that is filled when the block ends."""
    history, file = History(), stack.project / "pods.jsonl"
    query = "labelSelector=role%3Dgluster&watch=1&resourceVersion=0&timeoutSeconds=3600"
    path = f"/api/v1/namespaces/{NAMESPACE}/pods?{query}"
    env = {**os.environ, **stack.lab.environment()}
    with (
        file.open("w") as lines,
        subprocess.Popen(["kubectl", "get", "--raw", path], env=env, stdout=lines) as watch,
    ):
        try:
            wait_for("the watch has begun", lambda: file.stat().st_size > 0)
            yield history
            assert watch.poll() is None, "the watch has ended early"
        finally:
            watch.terminate()
    history.changes = [json.loads(line) for line in file.read_text().split("\n")[:-1]]
