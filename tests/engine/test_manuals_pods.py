"""Each pod in the manual and the examples runs under the Pod Security level `restricted`."""

import json
import re
import textwrap

import pytest
import yaml

from tests.standins.workbench import ROOT
from tests.waiting import wait_for

pytestmark = [pytest.mark.lab, pytest.mark.thorough]


def pods():
    pages = (page.read_text() for page in (ROOT / "README.md", *ROOT.glob("docs/**/*.md")))
    blocks = (
        block
        for page in pages
        for block in re.findall(r"(?:```yaml|<<'?END'?)\n(.*?)(?:```|END)", page, re.S)
    )
    for text in (*blocks, (ROOT / "examples/claim.yaml").read_text()):
        for manifest in yaml.safe_load_all(textwrap.dedent(text)) if "containers:" in text else ():
            if "containers" in (spec := manifest["spec"].get("template", manifest)["spec"]):
                yield {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "app"}, "spec": spec}


def test_the_level_restricted_admits_them(plane):
    plane.kubectl("create", "namespace", "restricted")
    plane.kubectl("label", "namespace", "restricted", "pod-security.kubernetes.io/enforce=restricted")
    wait_for(
        "it has an account", lambda: plane.kubectl("get", "serviceaccounts", "-n", "restricted", "-oname")
    )
    found = [*pods()]
    assert len(found) >= 2
    for pod in found:
        plane.kubectl("create", "-n", "restricted", "--dry-run=server", "-f", "-", stdin=json.dumps(pod))
