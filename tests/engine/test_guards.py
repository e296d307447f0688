"""No changed setting or mistaken command may harm a disk, whatever the flags."""

from __future__ import annotations

import pytest

from tests.engine.project import Project
from tests.engine.stack_state import disks_of

pytestmark = [pytest.mark.lab, pytest.mark.thorough]

OTHER = {
    "gcp:project": "another-project",
    "gcp:zone": "us-central1-c",
    "environment": "prod",
    "namespace": "elsewhere",
    "createNamespace": True,
    "clusterName": "files",
    "volumeName": "shared",
    "brickName": "bricks",
    "clusterDomain": "example.internal",
    "diskPrefix": "files",
    "fileSystem": "ext4",
}
"""Non-default values for the settings that the first `up` fixes. The copies may still be raised."""


def test_immutable_settings_cannot_be_changed(project: Project) -> None:
    project.configure(sampleApp=False)
    project.go().ok()
    before = project.everything()
    project.configure(**OTHER)
    refused = project.run("preview").failed()
    for key in OTHER:
        full = key if ":" in key else f"gluster-stack:{key}"
        (line,) = [text for text in refused.text.splitlines() if f"{full} is " in text]
        assert "the cluster was made with" in line
        assert f"fix it with `pulumi config set {key} " in line
    assert "Traceback" not in refused.text
    for flags in ((), ("--continue-on-error", "--refresh")):
        project.go(*flags).failed("the cluster was made with")
        assert project.everything() == before, flags


def test_a_stack_that_has_relied_on_the_old_default_names_its_namespace_once(project):
    project.configure(sampleApp=False)
    project.go().ok()
    project.run("config", "rm", "namespace").ok()
    refused = project.run("up").failed(f"fix it with `pulumi config set namespace {project.namespace}`")
    assert "createNamespace" not in refused.text
    assert "namespace/gluster" not in project.plane.kubectl("get", "namespaces", "-oname").split()
    project.configure(namespace=project.namespace)
    project.unchanged()


def test_a_disk_is_kept_even_if_its_creation_record_is_lost(project: Project) -> None:
    project.configure(sampleApp=False)
    project.go().ok()
    disks = project.disks()
    assert project.plane
    project.plane.kubectl("delete", "configmap", "gluster-foundation", "-n", project.namespace)
    project.configure(diskPrefix="files")
    project.go("--refresh").ok()
    assert project.disks() == disks


def test_disks_grow_through_their_claims_and_never_shrink(project: Project) -> None:
    project.configure(sampleApp=False)
    project.go().ok()
    before = project.everything()
    project.configure(diskSizeGb=20)
    assert project.steps() == {"update": ["gluster-1", "gluster-2"]}
    project.go().ok()
    project.unchanged()
    project.configure(diskSizeGb=15)
    way_out = "fix it with `pulumi config set diskSizeGb 20`"
    refused = project.run("preview").failed("disks only grow", way_out)
    assert "Traceback" not in refused.text
    for flags in ((), ("--continue-on-error",), ("--refresh",)):
        project.go(*flags).failed(way_out)
    assert project.everything() == before


def test_where_disks_are_protected_nothing_is_deleted(project: Project) -> None:
    """Tries a shrink and a destroy with each flag, then follows the documented procedure."""
    project.configure(nodeCount=4, protectDisks=True, snapshotHours=6)
    project.go().ok()
    project.configure(snapshotDays=3)
    project.go().ok()
    before = project.everything()
    for flags in ((), ("--continue-on-error",), ("--refresh",), ("--run-program",)):
        project.run("destroy", "--skip-preview", *flags).failed("protected")
        assert project.everything() == before, flags
    project.run("destroy", "--skip-preview", "--exclude-protected")
    assert project.everything() == before
    project.configure(nodeCount=2)
    project.run("preview").failed("protected")
    for flags in ((), ("--continue-on-error",), ("--refresh",)):
        project.go(*flags).failed("protected")
        assert project.everything() == before, flags
    project.configure(protectDisks=False)
    project.go().failed("protected")
    assert project.everything() == before
    project.configure(nodeCount=4)
    project.go().ok()
    project.unchanged()
    project.configure(nodeCount=2)
    project.go().ok()
    assert set(project.disks()) == disks_of(2)
    project.run("destroy", "--skip-preview").ok()
    project.has_gone()


def test_retained_disks_outlive_a_destroy(project: Project) -> None:
    project.configure(sampleApp=False)
    project.go().ok()
    disks = project.disks()
    project.configure(retainDisks=True)
    project.go().ok()
    project.run("destroy", "--skip-preview").ok()
    assert project.disks() == disks != {}
