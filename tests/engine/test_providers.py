"""The stack on the real engine, with a provider that lacks our options, and against the wrong cluster."""

from __future__ import annotations

import json
import secrets
import shutil
from pathlib import Path

import pytest
import yaml

from tests.engine.project import Project
from tests.standins.control_plane import ControlPlane

pytestmark = pytest.mark.lab

PLAIN_PROVIDER = """
import pulumi, pulumi_kubernetes
from gluster_stack import GlusterClaim, GlusterClaimArgs, GlusterCluster
from gluster_stack.config import StackConfig

args = StackConfig.load().cluster
options = pulumi.ResourceOptions(providers=[pulumi_kubernetes.Provider("mine")])
cluster = GlusterCluster("gluster", args, options)
claim = GlusterClaimArgs(namespace=args.namespace, cluster=cluster.reference, {claim})
GlusterClaim("team", claim, options)
"""


def program(project: Project, claim: str = "directory='a'") -> None:
    (project.folder / "__main__.py").write_text(PLAIN_PROVIDER.format(claim=claim))


def lasting(project: Project) -> dict[str, str]:
    """Returns all objects but the two that such a provider replaces, and that nothing depends on."""
    replaced = ("ConfigMap/gluster-plan", "ConfigMap/gluster-settled")
    return {name: identity for name, identity in project.everything().items() if name not in replaced}


@pytest.mark.thorough
def test_a_provider_that_replaces_config_maps_replaces_no_member(project: Project) -> None:
    program(project)
    project.configure(nodeCount=2, spareCount=1, sampleApp=False, protectDisks=True)
    project.go().ok()
    before = lasting(project)
    project.configure(nodeCount=4, protectDisks=False)  # the spare becomes a node
    assert project.steps()["replace"] == ["gluster-plan", "gluster-settled"]
    project.go().ok()
    project.configure(nodeCount=2)  # and a spare again
    project.go().ok()
    assert lasting(project) == before
    project.unchanged()
    project.run("destroy", "--skip-preview").ok()
    project.has_gone()


@pytest.mark.thorough
def test_a_claim_keeps_what_it_shows(project: Project) -> None:
    """Pulumi would delete its volume first, and wait for ever, because the claim is bound to it."""
    program(project)
    project.configure(nodeCount=2, sampleApp=False)
    project.go().ok()
    before = project.everything()
    program(project, "directory='b'")
    project.go().failed("GlusterClaim team: directory='b' was 'a'", "under another name")
    program(project, "directory='a', capacity='5Gi'")
    project.go().ok()
    assert project.everything() == before
    project.run("destroy", "--skip-preview").ok()


def two_contexts(current: ControlPlane, new: ControlPlane) -> str:
    """Returns a kubeconfig that also has the context `new`."""
    both, added = (yaml.safe_load(plane.kubeconfig.read_text()) for plane in (current, new))
    added["contexts"][0]["context"] = {"cluster": "new", "user": "new"}
    for kind in ("clusters", "users", "contexts"):
        both[kind].append(added[kind][0] | {"name": "new"})
    return json.dumps(both)


def test_another_cluster_is_refused_until_the_stack_is_moved(project: Project, tmp_path: Path) -> None:
    assert project.plane
    project.configure(nodeCount=2, sampleApp=False)
    kubeconfig = tmp_path / "kubeconfig"
    project.variables["KUBECONFIG"] = str(shutil.copy(project.plane.kubeconfig, kubeconfig))
    project.go().ok()
    home, disks, saved = project.plane, project.disks(), project.saved()
    (tmp_path / "other").mkdir()
    other = ControlPlane(home.kube, home.etcd, tmp_path / "other", f"other-{secrets.token_hex(3)}")
    try:
        other.start()
        other.kubectl("create", "namespace", project.namespace)
        project.plane = other  # Pulumi now runs where the first cluster cannot be reached
        shutil.copy(other.kubeconfig, kubeconfig)
        refused = project.run("up").failed("kubeContext is not set", "another Kubernetes cluster")
        assert "Traceback" not in refused.text
        assert project.saved() == saved
        assert project.everything() == disks, "nothing is created there"
        urn = refused.text.partition("pulumi up --replace '")[2].partition("'")[0]
        kubeconfig.write_text(two_contexts(home, other))
        project.configure(kubeContext="new")
        with project.agent():
            project.run("up", "--replace", urn, "--run-program").ok()
            project.unchanged()
            assert project.disks() == disks
            assert "ReplicationController/gluster-2" in project.everything()
    finally:
        other.stop()
        project.plane = home
    # That cluster is gone for good (docs/how-to/uninstall.md). The first one refuses its credentials.
    project.variables["PULUMI_K8S_DELETE_UNREACHABLE"] = "true"
    project.run("destroy", "--skip-preview").ok()
    assert project.disks() == {}
    assert not json.loads(project.run("stack", "export").ok().text)["deployment"].get("resources")


@pytest.mark.thorough
def test_the_kubeconfig_may_be_a_list_and_may_move(project: Project, tmp_path: Path) -> None:
    assert project.plane
    project.configure(nodeCount=2, sampleApp=False)
    (tmp_path / "other").write_text("preferences: {}")
    first = Path(shutil.copy(project.plane.kubeconfig, tmp_path / "first"))
    project.variables["KUBECONFIG"] = f"{tmp_path / 'other'}:{first}"
    project.go().ok()
    project.variables["KUBECONFIG"] = str(first.rename(tmp_path / "moved"))
    project.unchanged()
    project.run("destroy", "--skip-preview").ok()


@pytest.mark.thorough
def test_pulumis_usual_settings_name_the_cluster(project: Project) -> None:
    assert project.plane
    without_current = json.loads(two_contexts(project.plane, project.plane)) | {"current-context": "gone"}
    project.variables["KUBECONFIG"] = "/nowhere/kubeconfig"
    project.configure(nodeCount=2, sampleApp=False, **{"kubernetes:context": "new"})
    project.run("config", "set", "--secret", "kubernetes:kubeconfig", json.dumps(without_current)).ok()
    project.go().ok()
    assert "current-context" not in json.dumps(project.saved()), "it stays secret"
    project.configure(nodeCount=4)
    cost = "the sidecars do not report the volume's bricks"
    assert cost in project.run("preview").ok().text, "the program has read that cluster"
    project.run("destroy", "--skip-preview").ok()
