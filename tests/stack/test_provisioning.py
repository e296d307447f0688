"""The StorageClass, its controller, and the order in which a destroy reaches them."""

import re

from gluster_sidecar.contract import CLAIMS_NAME, CONTROLLER, KIND_LABEL, TRAFFIC_NAME

from tests.stack.recording import CLUSTER_ROLE, DEPLOYMENT, MAP, ROLE, STORAGE_CLASS, record


def containers(recording):
    return recording.manifest(DEPLOYMENT, CONTROLLER)["spec"]["template"]["spec"]["containers"]


def test_the_settings_reach_the_class_and_the_controller():
    recording = record(
        claim_class="files",
        default_claim_class=True,
        claim_parameters={"owner": 1000, "mode": "0770"},
        trash_days=3,
        evict_broken_pods=False,
        csi_registry="mirror.example/csi/",
    )
    made = recording.manifest(STORAGE_CLASS, "files")
    assert made["parameters"] == {"owner": "1000", "mode": "0770"}
    assert made["metadata"]["annotations"]["storageclass.kubernetes.io/is-default-class"] == "true"
    assert (made["provisioner"], made["allowVolumeExpansion"]) == ("gluster.gluster-stack.dev", True)
    ours, *sidecars = containers(recording)
    assert {"--storage-class=files", "--trash-days=3"} <= set(ours["args"])
    assert "--evict" not in ours["args"]
    assert "pods/eviction" not in str([role.object for role in recording.of(CLUSTER_ROLE)])
    assert len(sidecars) == 3
    for one in sidecars:
        digest = "" if one["name"] == "csi-snapshotter" else "@sha256:[0-9a-f]{64}"  # its digest is not known
        assert re.fullmatch(rf"mirror\.example/csi/{one['name']}:v[\d.]+{digest}", one["image"])


def test_a_refused_destroy_has_taken_nothing_that_claims_need():
    recording = record(sample_app=True, status_page=True, scrub_schedule="@weekly", monitoring="google")
    guard = recording.one(MAP, "gluster-claims")
    assert guard.object["metadata"]["name"] == CLAIMS_NAME
    objects = {
        urn for urn, request in recording.requests.items() if request.type.startswith(("kubernetes:", "gcp:"))
    }
    assert objects - recording.before(guard.urn) == {guard.urn, recording.one(MAP, "gluster-protection").urn}


def test_the_controller_may_write_the_traffic_and_that_wakes_no_sidecar():
    recording = record()
    assert KIND_LABEL not in recording.manifest(MAP, TRAFFIC_NAME)["metadata"]["labels"]
    (rule,) = recording.manifest(ROLE, TRAFFIC_NAME)["rules"]
    assert (rule["verbs"], rule["resourceNames"]) == (["patch"], [TRAFFIC_NAME])


def test_nothing_of_it_is_declared_without_provisioning():
    names = {request.name for request in record(provisioning=False).requests.values()}
    assert names.isdisjoint({"gluster-claims", "gluster-controller"})
    assert {"gluster-claims", "gluster-controller"} <= {
        request.name for request in record().requests.values()
    }
