"""Arguments that are Outputs: they depend on another resource, and may be unknown in a preview."""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Mapping
from typing import Any

import pulumi
import pytest
from pulumi_kubernetes.core import v1 as core

from gluster_stack import GlusterCluster, kubernetes_provider
from gluster_stack.config.validation import LATE
from tests.stack.examples import ODD
from tests.stack.recording import CONTROLLER, DISK, MAP, Recording, arguments, record, run

GIVEN = {
    **ODD,
    "project": "gluster-lab",
    "csi_registry": "mirror.example/csi",
    "backup": {"repository": "gs:bucket:/"},
}


def unknown(_: object) -> pulumi.Output[Any]:
    """Returns an unknown Output, as in the preview of an `up` that creates the resource."""
    none: asyncio.Future[Any] = asyncio.Future()
    none.set_result(None)
    no: asyncio.Future[bool] = asyncio.Future()
    no.set_result(False)
    return pulumi.Output(set(), none, no)


def late(value: Any, output: Callable[[Any], pulumi.Output[Any]]) -> Any:
    """Wraps the value, or each of its items, in an Output."""
    if isinstance(value, Mapping):
        return {key: output(item) for key, item in value.items()}
    return [output(item) for item in value] if isinstance(value, tuple) else output(value)


def declared(output: Callable[[Any], pulumi.Output[Any]], **values: Any) -> Recording:
    """Like `record`, but passes an Output for each of the `values` that accepts one."""

    def program() -> None:
        given = {key: late(value, output) if key in LATE else value for key, value in values.items()}
        provider = kubernetes_provider("kubernetes")
        GlusterCluster("gluster", arguments(**given), pulumi.ResourceOptions(providers=[provider]))

    return run(program, preview=output is unknown)


def test_outputs_produce_the_same_requests_as_plain_values() -> None:
    assert GIVEN.keys() >= LATE, "of each field that may be late"
    plain, recording = record(**GIVEN), declared(pulumi.Output.from_input, **GIVEN)
    assert not recording.refusal
    assert recording.requests.keys() == plain.requests.keys()
    for urn, request in plain.requests.items():
        assert recording.requests[urn].whole == request.whole


def test_a_preview_tolerates_unknown_outputs() -> None:
    recording = declared(unknown, **GIVEN)
    assert not recording.refusal
    assert recording.requests.keys() == record(**GIVEN).requests.keys()


def test_pods_and_the_plan_wait_for_a_new_image() -> None:
    def program() -> None:
        image = core.ConfigMap("build", data={"ref": "registry.example/gluster:2"}).data["ref"]
        GlusterCluster("gluster", arguments(image=image), pulumi.ResourceOptions())

    recording = run(program)
    build = recording.one(MAP, "build").urn
    assert build in recording.one(CONTROLLER, "gluster-1").depends_on
    assert build in recording.one(MAP, "gluster-plan").depends_on
    assert build not in recording.before(recording.one(DISK, "gluster-1-disk").urn)
    whole = record(image="registry.example/gluster:2")
    for name in ("gluster-plan", "gluster-settled"):
        assert recording.one(MAP, name).object == whole.one(MAP, name).object


@pytest.mark.parametrize(
    ("values", "line"),
    [
        (
            {"image": "two words"},
            'image="two words": must be the name of an image; "two-words" would do',
        ),
        ({"image": 7}, "image=7: must be a text"),
        ({"project": "X"}, 'project="X": must be the id of a Google Cloud project'),
        ({"disk_key": "mine"}, 'disk_key="mine": must be a key of Cloud KMS'),
        (
            {"node_selector": {"pool": "a b"}},
            'node_selector={"pool": "a b"}: has "a b", which is not a valid label value',
        ),
        (
            {"image_pull_secrets": ("A",)},
            'image_pull_secrets=["A"]: has "A", which is not a valid name of a Secret',
        ),
    ],
)
def test_a_late_value_is_refused_once_it_is_known(values: dict[str, Any], line: str) -> None:
    recording = declared(pulumi.Output.from_input, **values)
    assert recording.refusal.splitlines()[0] == "GlusterCluster gluster cannot be declared:"
    assert recording.refusal.splitlines()[1].startswith(line)
    assert not recording.of(CONTROLLER)


@pytest.mark.parametrize(
    ("field", "value", "line"),
    [
        ("node_selector", lambda one: {"pool": one, "a b": "c"}, 'has "a b", which is not a valid label key'),
        ("node_selector", lambda one: one, "node_selector=an Output: must be a map of strings"),
        ("node_count", lambda one: one, "node_count=an Output: must be a whole number"),
        ("namespace", lambda one: one, "namespace=an Output: must be a text"),
        ("tolerations", lambda one: [{"key": one}], "tolerations=an Output: has the key an Output"),
        ("glusterd_limits", lambda one: {"cpu": one}, "has an Output, which is not a quantity"),
    ],
)
def test_plain_values_are_validated_before_anything_is_declared(
    field: str, value: Callable[[Any], Any], line: str
) -> None:
    def program() -> None:
        GlusterCluster("gluster", arguments(**{field: value(pulumi.Output.from_input("late"))}))

    recording = run(program)
    assert line in recording.refusal
    assert not recording.requests
