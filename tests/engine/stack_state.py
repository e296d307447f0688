"""Reads and checks the state of a stack, and repairs it after Pulumi was killed."""

from __future__ import annotations

import json

from gluster_sidecar.contract.witnesses import witness_of

from tests.engine.agent import LOST, VOLUME
from tests.engine.project import Project


def field(project: Project, name: str, path: str) -> str:
    """Returns a field of a ConfigMap, or an empty string if it is missing."""
    assert project.plane
    path = f"jsonpath={{{path}}}"
    command = ("get", "configmap", name, "-n", project.namespace, "-o", path, "--ignore-not-found")
    return project.plane.kubectl(*command)


def draining(project: Project) -> bool:
    """`up` has changed the plan and waits for it to settle."""
    return field(project, "gluster-plan", ".data.nodes") == "1,2"


def take_over(project: Project, *, may_differ: bool = False) -> None:
    """Adopts objects that a killed Pulumi created but did not record (docs/how-to/pulumi-killed.md).
    `may_differ`: they may have been created with other settings."""
    project.variables["PULUMI_K8S_UPSERT_EXISTING_OBJECTS"] = "true"
    if (done := project.go()).status and may_differ:
        done.failed("Apply failed with")
        project.variables["PULUMI_K8S_ENABLE_PATCH_FORCE"] = "true"
        done = project.go()
        del project.variables["PULUMI_K8S_ENABLE_PATCH_FORCE"]
    done.ok()
    del project.variables["PULUMI_K8S_UPSERT_EXISTING_OBJECTS"]


def volume(project: Project) -> list[int]:
    """Nodes that hold bricks."""
    found: list[int] = json.loads((project.folder / VOLUME).read_text())
    return found


def members(count: int) -> list[int]:
    """Returns the numbers of `count` storage nodes and of their witnesses."""
    return [*range(1, count + 1), *map(witness_of, range(1, count + 1, 2))]


def disks_of(count: int, prefix: str = "gluster-persistent-storage") -> set[str]:
    return {f"{prefix}-node-{n}-disk" for n in members(count)}


def holds(project: Project, count: int) -> None:
    """Asserts that the stack has exactly the resources of `count` nodes, and that no disk was ever lost."""
    assert not (project.folder / LOST).exists(), (project.folder / LOST).read_text()
    project.unchanged()
    assert volume(project) == members(count)
    assert set(project.disks()) == disks_of(count)
