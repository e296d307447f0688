"""An import needs the image's pull Secret in the PVC's namespace, and says how to copy it."""

import os
import subprocess
import sys

import pytest

from tests.e2e.claims.teams import workload
from tests.engine.manifests import create
from tests.standins.workbench import ROOT

pytestmark = [pytest.mark.lab, pytest.mark.thorough]


def test_the_command_in_the_refusal_copies_the_secret(plane, tmp_path):
    for namespace in ("private", "importer"):
        plane.kubectl("create", "namespace", namespace)
    login = ("--docker-server=registry.test", "--docker-username=a", "--docker-password=b")
    plane.kubectl("create", "secret", "docker-registry", "login", "-n", "private", *login)
    pod = {"containers": [{"name": "client", "image": "private"}], "imagePullSecrets": [{"name": "login"}]}
    clients = workload("DaemonSet", "gluster-client", pod)
    clients["metadata"]["namespace"] = "private"
    create(plane, clients)
    env = {
        "PATH": os.environ["PATH"],
        "PYTHONPATH": str(ROOT / "sidecar"),
        "KUBECONFIG": str(plane.kubeconfig),
    }
    words = ("-m", "gluster_sidecar.cli", "import", "nfs://nas/files", "importer/files", "-n", "private")
    done = subprocess.run(plane.inside(sys.executable, *words), env=env, capture_output=True, text=True)
    refusal, _, command = done.stderr.partition("pull the image: ")
    assert "namespace importer lacks the Secret login" in refusal

    kubectl = f'kubectl() {{ {plane.kube} kubectl --cache-dir={tmp_path} "$@"; }}'
    subprocess.run(plane.inside("sh", "-c", f"{kubectl}; {command}"), env=env, check=True)
    original, copy = (
        plane.kubectl("get", "secret", "login", "-n", namespace, "-o", "jsonpath={.type} {.data}")
        for namespace in ("private", "importer")
    )
    assert copy == original
