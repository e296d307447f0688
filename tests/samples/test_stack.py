"""Today's program takes over Pulumi's state and the Kubernetes objects of every release."""

import json
import shutil

import pytest

from tests.engine.project import Project
from tests.samples.frozen import BEFORE_WITNESSES, KUBECONFIG, each_release, unpack

pytestmark = [pytest.mark.lab, pytest.mark.thorough]

HOLD_DATA = ("PersistentVolumeClaim/", "ReplicationController/", "ConfigMap/gluster-member-")


@each_release
def test_up_keeps_every_disk_of_a_release(release, plane, installed, tmp_path):
    sample = unpack(release, "stack", tmp_path / "sample")
    project = Project(tmp_path / "project", *installed, plane, namespace=f"sample-{release}")
    for name in ("disks", "Pulumi.dev.yaml"):
        shutil.move(sample / name, project.folder / name)
    project.configure(image="gluster-stack:1")  # the changelog's step for a checkout
    state = sample / "state.json"
    state.write_text(state.read_text().replace(KUBECONFIG, str(plane.kubeconfig)))
    project.run("stack", "import", "--file", str(state)).ok()
    plane.kubectl("create", "--validate=false", "-f", str(sample / "objects.json"))

    def identities():
        found = project.everything()
        return {name: found[name] for name in found if name.startswith(HOLD_DATA)} | project.disks()

    def volumes():
        listed = json.loads(plane.kubectl("get", "pv", "-ojson"))["items"]
        own = (one for one in listed if one["spec"]["claimRef"]["namespace"] == project.namespace)
        return {one["metadata"]["uid"]: kind for one in own if (kind := one["spec"]["csi"].get("fsType"))}

    before, formatted = identities(), volumes()
    assert len(project.disks()) == (3 if release in BEFORE_WITNESSES else 4)
    with project.agent():
        # The state may name the cluster of its recording, so the stack is moved on purpose.
        project.go("--replace", "**::kubernetes-cluster", "--run-program").ok()
        assert before.items() <= identities().items()
        assert formatted.items() <= volumes().items()
        assert set(volumes().values()) == {"ext4"}, "also a new witness's"
        project.unchanged()
        if release == "0.5.0":
            # As after a move to another Kubernetes cluster, only Pulumi's state knows the file system.
            plane.kubectl("delete", "configmap", "gluster-foundation", "-n", project.namespace)
            project.configure(spareCount=2)
            project.go("--refresh").ok()
            assert formatted.items() < volumes().items()
            assert set(volumes().values()) == {"ext4"}
