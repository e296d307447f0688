"""The component's schema, as programs in other languages get it."""

from __future__ import annotations

import json
from dataclasses import fields
from typing import Any

import pulumi
import pytest
from gluster_sidecar.codec import camel_case
from gluster_sidecar.contract import driver_name

from gluster_stack.args import GlusterClusterArgs, default
from gluster_stack.component_provider import GlusterClaim, GlusterCluster, host
from gluster_stack.config.validation import LATE
from tests.stack.recording import CLUSTER, CONTROLLER, MAP, POD_CLAIM, VOLUME, record_main, run, settings


@pytest.fixture(scope="module")
def resources() -> dict[str, Any]:
    found: dict[str, Any] = json.loads(host().schema or "{}")["resources"]
    assert found.keys() == {CLUSTER, POD_CLAIM}, "by import and through the host it must be the same types"
    return found


@pytest.fixture(scope="module")
def resource(resources: dict[str, Any]) -> dict[str, Any]:
    return dict(resources[CLUSTER])


def test_inputs_match_the_arguments_with_descriptions_and_plain_flags(resource: dict[str, Any]) -> None:
    inputs = resource["inputProperties"]
    assert set(inputs) == {camel_case(item.name) for item in fields(GlusterClusterArgs)}
    assert not resource["requiredInputs"], "what is needed depends on where the disks come from"
    for item in fields(GlusterClusterArgs):
        found, known = inputs[camel_case(item.name)], default(item.name)
        kinds: dict[type, str] = {bool: "boolean", int: "integer", str: "string", tuple: "array"}
        assert found["type"] == ("string" if known is None else kinds.get(type(known), "object")), item.name
        one = found.get("items") or found.get("additionalProperties") or found
        assert one.get("plain", False) is (item.name not in LATE), (
            "names and counts must be known in a preview"
        )
    assert inputs["graceSeconds"]["description"].startswith("Seconds that a storage node may stay away")


def test_outputs_are_those_of_the_program(resource: dict[str, Any]) -> None:
    assert set(resource["properties"]) == record_main(settings()).outputs.keys()
    assert resource["properties"]["volumeName"]["description"] == "Name of the GlusterFS volume."


def test_float_inputs_become_integers() -> None:
    values = {"project": "my-project", "zone": "us-east1-b", "volume_options": {"network.ping-timeout": 7.0}}
    values["image"] = "mine"
    recording = run(lambda: GlusterCluster("gluster", values, pulumi.ResourceOptions()))
    assert not recording.refusal, recording.refusal
    assert len(recording.of(CONTROLLER)) == 3
    options = json.loads(recording.one(MAP, "gluster-plan").object["data"]["options"])
    assert options == {"network.ping-timeout": "7"}


def test_a_claim_needs_its_namespace_alone(resources: dict[str, Any]) -> None:
    claim = resources[POD_CLAIM]
    assert claim["requiredInputs"] == ["namespace"]
    assert claim["properties"].keys() == {"claim", "namespace"}
    values = {"namespace": "team-a", "directory": "a", "cluster": {"namespace": "storage"}}
    recording = run(lambda: GlusterClaim("files", values))
    csi = recording.one(VOLUME, "files").object["spec"]["csi"]
    assert csi["driver"] == driver_name("storage")
    assert csi["volumeAttributes"] == {"volume": "data", "directory": "a"}
