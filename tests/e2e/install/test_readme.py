"""Follows the README's "Install it" word for word, with Docker's BuildKit and a registry."""

import os
import subprocess

import pytest

from lab import classes, docker, image_registry
from tests.e2e.harness import Stack
from tests.e2e.install.readme import script
from tests.package import installing

pytestmark = [pytest.mark.lab, pytest.mark.thorough]


def test_the_installation_works_as_written(stack, tmp_path_factory):
    lab, project = stack.lab, tmp_path_factory.mktemp("storage")
    url = installing.repository(tmp_path_factory.mktemp("repository"))
    commands = script({"git+URL": url, "REGISTRY": image_registry.NAME, "CLASS": classes.LOCAL})
    assert commands.splitlines()[-1].startswith("kubectl gluster check")
    stack.destroy()
    lab.offer_classes()
    with image_registry.running(lab, print), docker.running(lab, print) as programs:
        # The reader has no checkout, and answers Pulumi's question with yes.
        env = {**os.environ, **lab.environment(), "PYTHONPATH": "", "PULUMI_SKIP_CONFIRMATIONS": "true"}
        env["PATH"] = f"{programs}:{env['PATH']}"
        shell = ["bash", "-ex", "-o", "pipefail", "-c", commands]
        subprocess.run(shell, cwd=project, env=env, stdin=subprocess.DEVNULL, check=True)

        image = f"{image_registry.NAME}/gluster-stack:1"
        inspect = [programs / "docker", "inspect", "--format={{index .RepoDigests 0}}", image]
        pushed = subprocess.check_output(inspect, text=True).strip()
        images = "--output=jsonpath={..containerStatuses[*].imageID}"
        assert set(stack.kubectl("get", "pods", "--selector=role=gluster", images).split()) == {pushed}

        installed = Stack(lab, project)
        installed.set(protectDisks=False)
        installed.up()
        installed.destroy()
        installed.pulumi("stack", "rm", "--yes")  # the test of a release takes the same name
