"""When `deploy` checks the Kubernetes cluster. tests/engine has the refusals, from a real API server."""

import pulumi
import pytest
from gluster_sidecar.contract.disk_classes import AWS, GOOGLE

from gluster_stack import deploy
from tests.stack.recording import arguments, record, record_main, run, settings

POOL = {"pool": "storage"}


@pytest.fixture
def cluster(http_api, monkeypatch):
    """Has no StorageClass and no node."""
    monkeypatch.setattr("gluster_stack.program._stop_quietly", lambda: None)
    http_api.routes["storageclasses|persistentvolumes|nodes|namespaces|replicationcontrollers"] = {
        "items": []
    }
    return http_api


def deployed(cluster, **arguments):
    recording = record(**arguments)
    for route, kind in (
        ("replicationcontrollers", "core/v1:ReplicationController"),
        ("daemonsets", "apps/v1:DaemonSet"),
    ):
        cluster.routes[route] = {"items": [one.object for one in recording.of(f"kubernetes:{kind}")]}


def test_a_storage_that_runs_is_checked_only_for_what_changes(cluster):
    given = {"storageClass": "gone", "nodeSelector": POOL}
    deployed(cluster, storage_class="gone", node_selector=POOL)
    assert not record_main(settings(**given), preview=True).refusal
    assert "no such StorageClass" in record_main(settings(**given, nodeCount=4)).refusal
    refusal = record_main(settings(**given | {"nodeSelector": {"pool": "typo"}})).refusal
    assert "nodeSelector is pool=typo" in refusal
    assert "StorageClass" not in refusal


def test_witnesses_hide_no_growth(cluster):
    deployed(cluster, storage_class="gone", node_count=4)
    assert "no such StorageClass" in record_main(settings(storageClass="gone", nodeCount=6)).refusal


def test_the_clients_selector_may_match_no_node_once_it_is_deployed(cluster):
    deployed(cluster, client_node_selector=POOL)
    assert not record_main(settings(clientNodeSelector=POOL), preview=True).refusal
    assert "clientNodeSelector" in record_main(settings(clientNodeSelector={"pool": "typo"})).refusal


def test_a_class_that_only_persistent_volumes_name_will_do(cluster):
    cluster.routes["persistentvolumes"] = {"items": [{"spec": {}}, {"spec": {"storageClassName": "manual"}}]}
    assert not record_main(settings(storageClass="manual"), preview=True).refusal


def offer(cluster, provisioner, driver=None, **fields):
    """Gives the cluster the class `disks`, and a node that runs `driver`."""
    cluster.routes |= {
        "storageclasses": {"items": [{"metadata": {"name": "disks"}, "provisioner": provisioner, **fields}]},
        "csidrivers": {"items": []},
        "csinodes": {"items": [{"spec": {"drivers": driver and [{"name": driver}]}}]},
    }


def preview(**config):
    return record_main(settings(storageClass="disks", **config), preview=True)


@pytest.mark.parametrize("provisioner", ["kubernetes.io/aws-ebs", AWS])
def test_a_class_needs_its_driver_on_a_node_or_as_an_object(cluster, provisioner):
    offer(cluster, provisioner, "efs.csi.aws.com")
    assert f"its CSI driver {AWS} is not installed" in preview().refusal
    cluster.routes["csidrivers"] = {"items": [{"metadata": {"name": AWS}}]}
    assert not preview().refusal
    offer(cluster, provisioner, AWS)
    assert not preview().refusal


@pytest.mark.parametrize(
    ("provisioner", "grows", "is_warned"),
    [(AWS, False, True), (AWS, True, False), ("rancher.io/local-path", False, False)],
)
def test_a_class_of_disks_that_cannot_grow_gets_a_warning(cluster, provisioner, grows, is_warned):
    offer(cluster, provisioner, AWS, allowVolumeExpansion=grows)
    found = preview()
    assert not found.refusal
    assert any("allowVolumeExpansion" in warning for warning in found.warnings) is is_warned


@pytest.mark.parametrize(
    ("parameters", "is_warned"),
    [({}, True), ({"csi.storage.k8s.io/fstype": "xfs"}, False), ({"fsType": "EXT4"}, True)],
)
def test_a_new_storage_learns_what_ext4_costs(cluster, parameters, is_warned):
    offer(cluster, AWS, AWS, parameters=parameters)
    assert any("copy every byte" in warning for warning in preview().warnings) is is_warned


@pytest.mark.parametrize(
    ("driver", "parameters", "key", "needed"),
    [
        (GOOGLE, {"type": "hyperdisk-balanced", "provisioned-iops-on-create": "7000"}, "witnessSizeGb", 14),
        (GOOGLE, {"type": "hyperdisk-extreme"}, "witnessSizeGb", 64),
        (AWS, {"Type": "ST1"}, "diskSizeGb", 125),
    ],
)
def test_a_disk_that_is_too_small_for_its_class_is_refused(cluster, driver, parameters, key, needed):
    offer(cluster, driver, driver, parameters=parameters)
    assert f"`pulumi config set {key} {needed}`" in preview(diskSizeGb=100).refusal
    assert not preview(diskSizeGb=max(100, needed), witnessSizeGb=needed).refusal


def test_a_disk_that_exists_is_not_too_small(cluster):
    offer(cluster, GOOGLE, GOOGLE, parameters={"type": "hyperdisk-extreme"})
    deployed(cluster, storage_class="disks", disk_size_gb=100)
    assert not preview(diskSizeGb=100, spareCount=1).refusal
    assert "witnessSizeGb 64" in preview(diskSizeGb=100, nodeCount=4).refusal


@pytest.mark.parametrize(
    ("provisioner", "source", "is_refused"),
    [("manual.example.com", {"local": {}}, False), (AWS, {"csi": {"driver": AWS}}, True)],
)
def test_disks_made_by_hand_need_only_their_own_driver(cluster, provisioner, source, is_refused):
    offer(cluster, provisioner)
    cluster.routes["persistentvolumes"] = {"items": [{"spec": {"storageClassName": "disks", **source}}]}
    assert bool(preview().refusal) is is_refused


def test_a_policy_refuses_only_where_it_cannot_have_exempted_the_storage(cluster):
    cluster.routes["dryRun"] = (403, {"message": "disallow-privileged-containers"})
    without_namespace = record_main(settings(), preview=True)
    assert not without_namespace.refusal
    assert any("disallow-privileged" in warning for warning in without_namespace.warnings)
    cluster.routes[r"namespaces\?"] = {"items": [{}]}
    assert "disallow-privileged" in record_main(settings(), preview=True).refusal
    deployed(cluster)
    assert not record_main(settings(nodeCount=4), preview=True).refusal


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
