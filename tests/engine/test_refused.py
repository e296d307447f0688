"""Resources that hold data are never deleted, whatever Pulumi's state contains and whoever asks. One more
plain `up` settles the stack."""

from __future__ import annotations

import os
import re
import shlex
import signal
import subprocess
import sys

import pytest
from gluster_sidecar import contract

from tests.engine.agent import BAD_IMAGE
from tests.engine.project import Project
from tests.engine.stack_state import field, holds, take_over, volume
from tests.standins.control_plane import output_of
from tests.waiting import wait_for

pytestmark = pytest.mark.lab


@pytest.fixture
def four(project: Project) -> Project:
    project.configure(nodeCount=4, sampleApp=False)
    project.go().ok()
    return project


def urn_of(project: Project, ending: str) -> str:
    resources = project.saved()["checkpoint"]["latest"]["resources"]
    return next(str(r["urn"]) for r in resources if r["urn"].endswith(ending))


def refused(project: Project, *words: str) -> None:
    assert project.plane
    with pytest.raises(AssertionError, match="may hold data in /data/brick of the volume"):
        project.plane.kubectl(*words, "-n", project.namespace)


def test_kubernetes_refuses_to_delete_a_controller_or_a_claim_of_a_node_that_holds_data(
    four: Project,
) -> None:
    before = four.everything()
    for kind in ("rc", "pvc"):
        refused(four, "delete", kind, "gluster-3", "--wait=false")
        refused(four, "delete", kind, "-l", contract.NODE_LABEL, "--wait=false")
    refused(four, "delete", "rc", "gluster-3", "--cascade=foreground", "--wait=false")
    assert four.everything() == before
    assert four.plane
    with pytest.raises(AssertionError, match="If no sidecar lives to release it: kubectl gluster abandon"):
        four.plane.kubectl("delete", "pvc", "gluster-3", "-n", four.namespace)


@pytest.mark.thorough
def test_a_destroy_names_the_command_that_lets_it_end_without_sidecars(four: Project) -> None:
    assert four.plane
    # Pulumi shows the outputs only if the stack's own step comes first, which only a serial refresh ensures.
    four.variables["PULUMI_SKIP_CONFIRMATIONS"] = "false"
    preview = four.run("destroy", "--preview-only", "--parallel", "1")
    del four.variables["PULUMI_SKIP_CONFIRMATIONS"]
    preview.ok()
    with four.refused("no-release"):
        with four.start("destroy", "--skip-preview") as process:
            wait_for("the plan is deleted", lambda: "ConfigMap/gluster-plan" not in four.everything())
            assert len(four.disks()) == 6
            words = ("abandon", "--namespace", four.namespace)
            command = four.plane.inside(sys.executable, "-m", "gluster_sidecar.cli", *words, "--yes")
            subprocess.run(command, env=four.env, check=True)
            text = output_of(process)
        assert f"kubectl gluster {' '.join(words)}" in preview.text
        assert process.returncode == 0, text
    four.has_gone()


@pytest.mark.thorough
@pytest.mark.parametrize(
    "name",
    [
        "gluster-plan",
        *(
            pytest.param(name, marks=pytest.mark.thorough)
            for name in ("gluster-member-3", "gluster-settled", "gluster-status")
        ),
    ],
)
def test_manually_deleted_objects_are_restored_by_up_without_loss(four: Project, name: str) -> None:
    assert four.plane
    four.plane.kubectl("delete", "configmap", name, "-n", four.namespace, "--wait=false")
    four.configure(nodeCount=2)
    four.go().ok()
    holds(four, 2)


@pytest.mark.thorough
def test_a_destroy_of_one_node_with_all_that_depends_on_it_is_refused(four: Project) -> None:
    urn = urn_of(four, "PersistentVolumeClaim::gluster-3")
    # With a refresh, Pulumi 3.259 fails before it deletes anything: it loads no provider for dependents.
    done = four.run("destroy", "--skip-preview", "--refresh=false", "--target", urn, "--target-dependents")
    done.failed("may hold data in /data/brick of the volume")
    four.go().ok()
    holds(four, 4)


@pytest.mark.thorough
def test_a_state_without_members_deletes_nothing_that_is_needed(four: Project) -> None:
    """`pulumi state delete` of a member takes the plan out of the state, too."""
    urn = urn_of(four, "::gluster-member-3")
    four.run("state", "delete", urn, "--target-dependents", "--yes").ok()
    four.configure(nodeCount=2)
    # The engine deletes only after everything else has succeeded. With `--continue-on-error` it waits for the
    # deletion of a member that is still in the plan, because it could not update the plan.
    before = four.disks()
    process = four.start("up", "--skip-preview", "--continue-on-error")
    assert process.stdout
    assert any("gluster-member-4" in line and "scheduled for deletion" in line for line in process.stdout)
    os.killpg(process.pid, signal.SIGINT)
    output_of(process)
    assert four.disks() == before
    assert volume(four) == [1, 2, 3, 4]
    take_over(four)
    four.go().ok()
    holds(four, 2)


@pytest.mark.thorough
def test_an_old_checkpoint_deletes_nothing_that_is_needed(project: Project) -> None:
    project.configure(nodeCount=2, sampleApp=False)
    project.go().ok()
    old = project.folder / "old.json"
    old.write_text(project.run("stack", "export").ok().text)
    project.configure(nodeCount=4)
    project.go().ok()
    new = project.folder / "new.json"
    new.write_text(project.run("stack", "export").ok().text)
    before = project.everything()
    project.run("stack", "import", "--file", str(old)).ok()
    project.go().failed("already exists")
    assert project.everything() == before
    # The old settings drain nodes 3 and 4. They remain, because Pulumi does not know them.
    project.configure(nodeCount=2)
    project.go().ok()
    assert volume(project) == [1, 2, 1001]
    assert set(project.disks()) == set(before) & set(project.disks())
    assert len(project.disks()) == 6
    project.run("stack", "import", "--file", str(new)).ok()
    project.go().ok()
    holds(project, 2)


@pytest.mark.thorough
def test_a_killed_growth_with_a_bad_option_is_reverted(project: Project) -> None:
    """Pulumi's state has the old plan and the API the new one. A plain `up` must delete no disk."""
    project.configure(nodeCount=2, sampleApp=False)
    project.go().ok()
    project.configure(nodeCount=4, volumeOptions={"performance.cache-size": "banana"})
    with project.refused("no-settle"):
        process = project.start("up", "--skip-preview")
        wait_for("the volume has four bricks", lambda: volume(project) == [1, 2, 3, 4])
        wait_for("`up` waits", lambda: bool(field(project, "gluster-settled", ".data.settled")))
        os.killpg(process.pid, signal.SIGKILL)
        process.communicate()
    project.configure(nodeCount=2, volumeOptions={})
    project.cancel()
    project.go().ok()
    holds(project, 2)


@pytest.mark.thorough
def test_a_template_reverted_during_the_wait_deletes_no_pod_twice(project: Project) -> None:
    """Pods must not be deleted without end."""
    project.configure(nodeCount=2, sampleApp=False)
    project.go().ok()
    before = project.node_pods()
    project.configure(sleepSeconds=8)
    with project.refused("no-roll"):
        process = project.start("up", "--skip-preview")
        assert process.stdout
        assert any("Waiting for {.data.settled}" in line for line in process.stdout)
        os.killpg(process.pid, signal.SIGINT)
        text = output_of(process)
        assert "Traceback" not in text
        project.configure(sleepSeconds=5)
        project.go().ok()
    holds(project, 2)
    assert project.node_pods() == before


@pytest.mark.thorough
def test_growth_together_with_a_template_ends(project: Project) -> None:
    """Each pod is replaced once, and no pod of a new node."""
    project.configure(nodeCount=2, sampleApp=False)
    project.go().ok()
    before = project.node_pods()
    project.configure(nodeCount=4, sleepSeconds=7, graceSeconds=600)
    project.go().ok()
    holds(project, 4)
    assert len(project.node_pods()) == 4
    assert not before & project.node_pods()


@pytest.mark.thorough
def test_a_wrong_image_can_be_reverted(project: Project) -> None:
    """`up` must not wait for a pod that only the plan would replace, because the plan comes after it."""
    project.configure(nodeCount=2, sampleApp=False)
    project.go().ok()
    project.configure(image=BAD_IMAGE)
    process = project.start("up", "--skip-preview")
    assert process.stdout
    assert any("Waiting for {.data.settled}" in line for line in process.stdout)
    wait_for("one pod is of the wrong image", lambda: images(project).count(BAD_IMAGE) == 1)
    os.killpg(process.pid, signal.SIGINT)
    output_of(process)
    assert images(project).count(BAD_IMAGE) == 1, "it is not rolled any further"
    project.configure(image="gluster-stack:dev")
    project.go().ok()
    holds(project, 2)
    assert BAD_IMAGE not in images(project)


def images(project: Project) -> list[str]:
    assert project.plane
    path = "{range .items[*]}{.spec.containers[0].image} {end}"
    command = ("get", "pods", "-l", "role=gluster", "-n", project.namespace, "-o", f"jsonpath={path}")
    return project.plane.kubectl(*command).split()


@pytest.mark.thorough
def test_numbers_that_pulumi_misreads_are_refused_and_the_commands_mend_them(project: Project) -> None:
    file = project.folder / "Pulumi.dev.yaml"
    mask = "  gluster-stack:volumeOptions: {storage.create-mask: 0755}\n  gluster-stack:diskSizeGb: 0100"
    file.write_text(file.read_text().replace("  gluster-stack:diskSizeGb: 10", mask))
    refused = project.run("preview").failed("YAML reads that as 64", "YAML reads that as 493")
    for command in set(re.findall(r"fix it with `pulumi (.*)`", refused.text)):
        project.run(*shlex.split(command)).ok()
    planned = project.run("preview", "--diff").ok().text
    assert "100Gi" in planned
    assert "0755" in planned
