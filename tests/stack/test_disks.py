"""The two sources of disks: a StorageClass and Google. test_node.py covers the resources of Google's
disks."""

from __future__ import annotations

import subprocess
import sys
from typing import Any

import pytest

from gluster_stack.admission import deletion
from gluster_stack.config.immutable import changed, kept
from tests.stack.examples import NODES, template
from tests.stack.recording import (
    CLAIM,
    CONTROLLER,
    DAEMON_SET,
    DEPLOYMENT,
    GUARD_POLICY,
    MAP,
    ROOT,
    STORAGE_CLASS,
    VOLUME,
    Recording,
    arguments,
    record,
)

LOCAL: dict[str, Any] = {"project": "", "zone": "", "storage_class": "local-path"}


def where(recording: Recording, node: int) -> dict[str, list[str]]:
    """What a machine's labels must be."""
    required = template(recording, node)["spec"]["affinity"]["nodeAffinity"]
    (term,) = required["requiredDuringSchedulingIgnoredDuringExecution"]["nodeSelectorTerms"]
    return {expression["key"]: expression["values"] for expression in term["matchExpressions"]}


@pytest.fixture(scope="module")
def four() -> Recording:
    return record(**LOCAL, node_count=4, protect_disks=True)


def test_a_node_claims_its_disk_from_the_class_and_declares_nothing_else(four: Recording) -> None:
    assert not [r for r in four.requests.values() if r.type.startswith("gcp:")]
    assert [r.name for r in four.of(STORAGE_CLASS)] == ["gluster-claims"]
    assert {r.name for r in four.of(VOLUME)} == {"gluster", "gluster-controller", "gluster-maintenance"}
    for n in NODES:
        claim = four.one(CLAIM, f"gluster-{n}")
        assert claim.object["spec"] == {
            "accessModes": ["ReadWriteOnce"],
            "storageClassName": "local-path",
            "resources": {"requests": {"storage": "1000Gi"}},
        }
        waits = {"pulumi.com/waitFor": "jsonpath={.status.phase}"}
        assert claim.object["metadata"]["annotations"] == waits, "it may be bound only once the pod is there"
        assert claim.urn in four.before(four.one(CONTROLLER, f"gluster-{n}").urn)
        assert where(four, n) == {"kubernetes.io/os": ["linux"]}


def test_claims_are_protected_as_disks_are(four: Recording) -> None:
    policy = four.one(GUARD_POLICY, "gluster-guard")
    for n in NODES:
        claim = four.one(CLAIM, f"gluster-{n}")
        assert claim.raw.protect
        assert policy.urn in four.before(claim.urn)
        labels = policy.object["spec"]["matchConstraints"]["objectSelector"]["matchLabels"]
        assert labels.items() <= claim.object["metadata"]["labels"].items()
    (condition,) = policy.object["spec"]["matchConditions"]
    assert condition["expression"] == f"{deletion.HOLDS_DATA} && {deletion.NOT_LOST}"
    (validation,) = policy.object["spec"]["validations"]
    assert f"{deletion.LOST_ANNOTATION}=yes" in validation["messageExpression"]
    of_google = record().one(GUARD_POLICY, "gluster-guard")
    assert of_google.object["spec"]["matchConditions"][0]["expression"] == deletion.HOLDS_DATA


def test_growth_and_bigger_disks_change_what_they_must() -> None:
    few, many = record(**LOCAL, node_count=2), record(**LOCAL, node_count=4)
    both = few.requests.keys() & many.requests.keys()
    different = {u for u in both if few.requests[u].whole != many.requests[u].whole}
    assert different == {few.one(MAP, "gluster-plan").urn, few.one(MAP, "gluster-settled").urn}
    bigger = record(**LOCAL, node_count=2, disk_size_gb=2000)
    grown = {u for u, r in few.requests.items() if r.whole != bigger.requests[u].whole}
    assert grown == {few.one(CLAIM, f"gluster-{n}").urn for n in (1, 2, 1001)}


def test_zones_are_where_the_pods_run() -> None:
    recording = record(**LOCAL, node_count=4, zones=("eu-north-1a", "eu-north-1b"))
    for n, zone in zip(NODES, ("eu-north-1a", "eu-north-1b") * 2, strict=True):
        assert where(recording, n)["topology.kubernetes.io/zone"] == [zone]


def test_pods_run_only_on_machines_that_support_the_image() -> None:
    """On Google's disks, pods get no node affinity by default: GKE taints the unsuitable machines."""
    ways: tuple[dict[str, Any], ...] = (LOCAL, {})
    for words in ways:
        recording = record(**words, architectures=("arm64",), image_pull_secrets=("mine",), sample_app=True)
        assert where(recording, 1) == {"kubernetes.io/arch": ["arm64"], "kubernetes.io/os": ["linux"]}
        for app in recording.of(DEPLOYMENT):
            assert app.object["spec"]["template"]["spec"]["affinity"]["nodeAffinity"]
        pods = [
            r.object["spec"]["template"]["spec"]
            for r in (*recording.of(DEPLOYMENT), *recording.of(DAEMON_SET))
        ]
        assert all(spec["imagePullSecrets"] == [{"name": "mine"}] for spec in pods)
    plain = record(sample_app=True)
    assert "nodeAffinity" not in template(plain, 1)["spec"]["affinity"]
    (app,) = (r.object for r in plain.of(DEPLOYMENT) if r.object["metadata"]["name"] == "gluster-sample-app")
    assert "nodeAffinity" not in app["spec"]["template"]["spec"]["affinity"]


def test_the_source_of_the_disks_cannot_change() -> None:
    google, local, other = (
        kept(arguments()),
        arguments(**LOCAL),
        arguments(**{**LOCAL, "storage_class": "fast"}),
    )
    earlier = {key: value for key, value in google.items() if key != "storage_class"}
    for before, args, mend in (
        (google, local, ""),
        (earlier, local, ""),
        (kept(local), arguments(), "local-path"),
        (kept(local), other, "local-path"),
    ):
        (problem,) = changed(before, args)
        assert (problem.field, problem.mend) == ("storage_class", mend)
    assert changed(earlier, arguments()) == []
    assert changed(kept(local), arguments(storage_class="local-path", project="another", zone="x")) == []
    (problem,) = changed(kept(local), arguments(**LOCAL, zones=["a"]))
    assert (problem.field, problem.mend) == ("zones", [])


def test_googles_package_is_imported_for_its_disks_alone() -> None:
    """The import takes a second, and users outside Google Cloud need not install the package."""
    program = """if True:
        import sys
        import gluster_stack, gluster_stack.config.load, gluster_stack.config.validation as checks
        for words in ({"storage_class": "standard"}, {}):
            found = checks.problems(gluster_stack.GlusterClusterArgs(image="mine", **words))
            print([problem.field for problem in found], "pulumi_gcp" in sys.modules)
    """
    done = subprocess.run(
        [sys.executable, "-c", program],
        cwd=ROOT,
        env={"PYTHONPATH": f"{ROOT}:{ROOT}/sidecar"},
        capture_output=True,
        text=True,
    )
    assert done.stdout.splitlines() == ["[] False", "['project', 'zone'] True"], done.stderr


@pytest.mark.parametrize("retain", [False, True])
def test_only_disks_are_retained(retain: bool) -> None:
    requests = record(retain_disks=retain).requests.values()
    retained = {request.name for request in requests if request.raw.retainOnDelete}
    assert retained == ({f"gluster-{n}-disk" for n in (1, 2, 1001)} if retain else set())
