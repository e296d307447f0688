"""The API server accepts each custom object of the stack, by its real definition and with strict fields."""

import json

import pytest
import yaml

from lab.tools import custom_resources
from tests.stack.recording import record_main, settings

pytestmark = [pytest.mark.lab, pytest.mark.thorough]


@pytest.fixture(scope="module")
def definitions(plane):
    found = [yaml.safe_load(file.read_text()) for file in custom_resources.monitoring(print)]
    (rules,) = (crd for crd in found if crd["spec"]["names"]["kind"] == "Rules")
    for version in rules["spec"]["versions"]:  # as up to Google's release 0.15, which GKE may still have
        spec = version["schema"]["openAPIV3Schema"]["properties"]["spec"]
        group = spec["properties"]["groups"]["items"]
        group["properties"]["interval"].pop("default", None)
        group["required"] = sorted({*group["required"], "interval"})
    listed = json.dumps({"apiVersion": "v1", "kind": "List", "items": found})
    plane.kubectl("create", "-f", "-", stdin=listed)
    plane.kubectl("wait", "--for=condition=Established", "crd", "--all")
    yield
    plane.kubectl("delete", "-f", "-", stdin=listed)


@pytest.mark.parametrize("monitoring", ["prometheus-operator", "google"])
def test_the_monitoring_objects_are_valid(plane, definitions, monitoring):
    recording = record_main(settings(monitoring=monitoring, runbookUrl="https://example.com/runbooks"))
    objects = [one.object for one in recording.requests.values() if ":monitoring." in one.type]
    assert len(objects) == 3
    for declared in objects:
        plane.kubectl(
            "create", "--dry-run=server", "--validate=strict", "-f", "-", stdin=json.dumps(declared)
        )
