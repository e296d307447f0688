"""When `deploy` checks the Kubernetes cluster. tests/engine has the refusals, from a real API server."""

import pulumi
import pytest

from gluster_stack import deploy
from tests.stack.recording import arguments, record, record_main, run, settings

POOL = {"pool": "storage"}


@pytest.fixture
def cluster(http_api, monkeypatch):
    """Has no StorageClass and no node."""
    monkeypatch.setattr("gluster_stack.program._stop_quietly", lambda: None)
    http_api.routes["storageclasses|nodes|namespaces|replicationcontrollers"] = {"items": []}
    return http_api


def test_a_storage_that_runs_is_checked_only_for_what_changes(cluster):
    given = {"storageClass": "gone", "nodeSelector": POOL}
    running = record(storage_class="gone", node_selector=POOL).of("kubernetes:core/v1:ReplicationController")
    cluster.routes["replicationcontrollers"] = {"items": [controller.object for controller in running]}
    assert not record_main(settings(**given), preview=True).refusal
    assert "no such StorageClass" in record_main(settings(**given, nodeCount=4)).refusal
    refusal = record_main(settings(**given | {"nodeSelector": {"pool": "typo"}})).refusal
    assert "nodeSelector is pool=typo" in refusal
    assert "StorageClass" not in refusal


def test_a_program_that_creates_what_the_storage_needs_is_not_refused(cluster):
    def program():
        made = pulumi.ComponentResource("test:index:Class", "class")
        deploy(arguments(storage_class="new"), pulumi.ResourceOptions(depends_on=[made]))

    assert "no such StorageClass" in run(lambda: deploy(arguments(storage_class="new"))).refusal
    assert not run(program, preview=True).refusal
    assert not record(storage_class="new").refusal, "the component may have any provider"


def test_what_cannot_be_read_is_a_warning_and_hides_no_obstacle(cluster):
    cluster.routes["storageclasses"] = (403, {"message": "storageclasses is forbidden"})
    found = record_main(settings(storageClass="gp3", nodeSelector=POOL))
    assert any("storageclasses is forbidden" in warning for warning in found.warnings)
    assert "nodeSelector" in found.refusal
