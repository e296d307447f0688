"""Makes a release with a test key, and verifies and installs it word for word as the manual says."""

import base64
import json
import os
import platform
import re
import shutil
import subprocess
import sys

import pytest
from gluster_sidecar import __version__

from lab import classes, image_registry
from lab.tools import buildah, cache
from tests.e2e.harness import ROOT, Stack
from tests.e2e.install import readme, releasing
from tests.package import installing

pytestmark = [pytest.mark.lab, pytest.mark.thorough]
PLATFORM = {"x86_64": "linux/amd64", "aarch64": "linux/arm64"}[platform.machine()]
VERIFY = "\n".join(
    re.findall(r"^    (.+)", (ROOT / "docs/how-to/verify-release.md").read_text(), re.MULTILINE)
)


def shell(commands, folder, env):
    command = ["bash", "-ex", "-o", "pipefail", "-c", commands]
    return subprocess.run(command, cwd=folder, env=env, stdin=subprocess.DEVNULL).returncode


def make_release(folders, address, network, env):
    """Returns the image, and a folder with what the manual asks for. Adds the programs to `env`."""
    tools, checkout, project = (folders.mktemp(name) for name in ("tools", "checkout", "storage"))
    installing.repository(checkout)
    releasing.programs(tools, store := buildah.store(print), address, network)
    env |= {"PATH": f"{tools}:{env['PATH']}", "COSIGN_PASSWORD": "test"}
    assert shell(f"git tag v{__version__}; cosign generate-key-pair", checkout, env) == 0
    with cache.locked(store.folder):
        flags = ("--key=cosign.key", f"--platforms={PLATFORM}", f"--base={releasing.push_base(tools)}")
        command = [sys.executable, "-m", "release", f"{image_registry.NAME}/gluster-stack", *flags]
        image = subprocess.check_output(command, cwd=checkout, env=env, text=True).strip()
        store.close()
    for file in (checkout / "cosign.pub", *checkout.glob("dist/*.whl*")):
        shutil.copy(file, project)
    return image, project


def check_verification(project, env):
    """After the manual's commands: they have got the bill of materials, and refuse what is not signed."""
    envelope = json.loads((project / "attestations.json").read_text().splitlines()[0])
    bill = json.loads(base64.b64decode(envelope["payload"]))["predicate"]
    assert {"glusterfs", "restic"} <= {component["name"] for component in bill["components"]}
    signer, wheel, verify_wheel, *_ = VERIFY.splitlines()
    assert shell(f"{signer}; cosign verify $SIGNER {image_registry.NAME}/debian:13-slim", project, env)
    assert shell(f"{signer}; {wheel}; echo >> $WHEEL; {verify_wheel}", project, env)


def test_a_release_is_verified_and_installed_without_docker(stack, tmp_path_factory):
    lab = stack.lab
    stack.destroy()
    lab.offer_classes()
    install = readme.script({"CLASS": classes.LOCAL})
    install = re.sub(r"  image: .*\n", "", install[install.index("cat > Pulumi.yaml") :])
    env = {**os.environ, **lab.environment(), "PYTHONPATH": "", "PULUMI_SKIP_CONFIRMATIONS": "true"}
    with image_registry.running(lab, print):
        image, project = make_release(tmp_path_factory, lab.record.link.hub, lab.paths.hub, env)
        assert shell(f"{VERIFY}\n{install}", project, env) == 0
        images = "--output=jsonpath={..containerStatuses[*].imageID}"
        running = stack.kubectl("get", "pods", "--selector=role=gluster", images).split()
        assert {name.partition("@")[2] for name in running} == {image.partition("@")[2]}
        check_verification(project, env)
        installed = Stack(lab, project)
        installed.set(protectDisks=False)
        installed.up()
        installed.destroy()
