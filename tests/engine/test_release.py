"""No later rename may recreate a resource in a state file of the first release.

`RECORD_FIRST_RELEASE=1 pytest tests/engine/test_release.py` rewrites the file. Never run it after the first
release.
"""

from __future__ import annotations

import gzip
import json
import os
from pathlib import Path

import pytest

from tests.engine.project import Project

pytestmark = [pytest.mark.lab, pytest.mark.thorough]

FILE = Path(__file__).with_name("first-release.json.gz")
SETTINGS = {"nodeCount": 2, "spareCount": 1, "snapshotHours": 6}
SAMPLE_APP = "gluster-sample-app"
OF_A_MACHINE = ("sourcePosition", "stackTrace", "created", "modified")


def test_the_state_of_the_first_release_is_adopted(project: Project) -> None:
    if os.environ.get("RECORD_FIRST_RELEASE"):
        _record(project)
    state = project.folder / "exported.json"
    state.write_bytes(gzip.decompress(FILE.read_bytes()))
    held = json.loads(state.read_text())["deployment"]["resources"]
    assert len(held) > 40
    (first,) = [r for r in held if r["urn"].endswith("::gluster-foundation")]
    project.configure(**SETTINGS, namespace=first["inputs"]["data"]["namespace"])
    # That release's objects do not exist here. Without a cluster, a preview uses only the state.
    project.variables["KUBECONFIG"] = "/nowhere/kubeconfig"
    project.run("stack", "import", "--file", str(state)).ok()
    planned = project.steps("--refresh=false")
    # The sample app was a bare pod, and is now a Deployment. The pods had a priority class of their own,
    # and one disruption budget.
    assert sorted(planned.pop("delete")) == ["gluster-budget", "gluster-priority", SAMPLE_APP]
    planned["create"].remove(SAMPLE_APP)
    assert not planned.keys() - {"create", "update"}, planned
    existing = {resource["urn"].rpartition("::")[2] for resource in held}
    assert not existing & set(planned.get("create", [])), "recreated under another name or type"


def _record(project: Project) -> None:
    project.configure(**SETTINGS)
    project.go().ok()
    exported = json.loads(project.run("stack", "export").ok().text)
    for resource in exported["deployment"]["resources"]:
        for key in OF_A_MACHINE:
            resource.pop(key, None)
    assert project.plane
    text = json.dumps(exported).replace(str(project.plane.kubeconfig), "/nowhere/kubeconfig")
    assert "/tmp/" not in text
    FILE.write_bytes(gzip.compress(text.encode(), mtime=0))
