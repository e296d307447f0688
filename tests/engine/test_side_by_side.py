"""The admission policies while pods of another priority class still run, on a real API server."""

from __future__ import annotations

import json

import pytest
from gluster_sidecar.contract import CLUSTER_LABEL

from gluster_stack.resources import scheduling
from tests.engine.project import Project
from tests.waiting import wait_for

pytestmark = pytest.mark.lab

ALLOWED = "allowed"


def attempt(project: Project, *words: str) -> str:
    """Sends a merge patch as a dry run. Returns the API server's refusal, or `ALLOWED`."""
    assert project.plane
    try:
        project.plane.kubectl("patch", "-n", project.namespace, "--type=merge", "--dry-run=server", *words)
    except AssertionError as refusal:
        return str(refusal)
    return ALLOWED


def test_old_pods_are_not_preempted(project: Project) -> None:
    assert project.plane
    project.configure(sampleApp=False)
    project.go().ok()

    def disrupt(pod: str, reason: str) -> str:
        status = {"conditions": [{"type": "DisruptionTarget", "status": "True", "reason": reason}]}
        return attempt(project, "pod", pod, "--subresource=status", "-p", json.dumps({"status": status}))

    ours = f"{CLUSTER_LABEL}=glusterfs-cluster,environment=test"
    for pod, labels, priority in (
        ("old", ours, "system-cluster-critical"),
        ("new", ours, scheduling.CRITICAL),
        ("other", "role=web", "system-cluster-critical"),
    ):
        overrides = f"--overrides={json.dumps({'spec': {'priorityClassName': priority}})}"
        project.plane.kubectl("run", "-n", project.namespace, pod, "--image=none", "-l", labels, overrides)
    wait_for(
        "the policy refuses", lambda: scheduling.NOT_PREEMPTED in disrupt("old", "PreemptionByScheduler")
    )
    assert disrupt("old", "DeletionByTaintManager") == ALLOWED
    assert disrupt("new", "PreemptionByScheduler") == disrupt("other", "PreemptionByScheduler") == ALLOWED
