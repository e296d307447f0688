"""The PVC and the pod template of the maintenance Jobs."""

import pytest
from gluster_sidecar.common.kube.parse.claims import claims
from gluster_sidecar.contract import backup
from gluster_sidecar.contract.changes import COMMAND, MAINTENANCE, RECOVERY

from tests.stack.recording import CLAIM, MAP, POD_TEMPLATE, VOLUME, record


@pytest.fixture(scope="module")
def stack():
    return record(provisioning=False)


def test_the_pod_has_the_whole_volume_and_its_own_account(stack):
    pod = stack.manifest(POD_TEMPLATE, MAINTENANCE)["template"]["spec"]
    (container,) = pod["containers"]
    assert container["args"] == [*COMMAND]
    assert [mount["mountPath"] for mount in container["volumeMounts"]] == [backup.MOUNT_POINT, "/tmp"]
    assert "limits" not in container["resources"]
    assert pod["serviceAccountName"] == MAINTENANCE
    assert pod["volumes"][0]["persistentVolumeClaim"] == {"claimName": MAINTENANCE}
    assert stack.one(VOLUME, MAINTENANCE).object["spec"]["mountOptions"] == [*backup.MOUNT_OPTIONS]


def test_a_destroy_ends_the_jobs_after_the_protection_and_before_their_pvc(stack):
    template = stack.one(POD_TEMPLATE, MAINTENANCE)
    assert stack.one(CLAIM, MAINTENANCE).urn in template.depends_on
    assert template.urn in stack.one(MAP, "gluster-protection").depends_on


def test_the_pvc_is_not_a_users(stack):
    volumes = [volume.object for volume in stack.of(VOLUME)]
    assert [claim.name for claim in claims(volumes, "gluster")] == ["glusterfs-cluster"]


@pytest.mark.parametrize("account", [MAINTENANCE, RECOVERY])
def test_an_operation_creates_nothing_and_has_no_right_before_its_policies(stack, account):
    own = [one for one in stack.requests.values() if one.name in (account, f"gluster-{account}")]
    rules = [rule for one in own if one.type.endswith("Role") for rule in one.object["rules"]]
    assert {rule["resources"][0] for rule in rules if "create" in rule["verbs"]} <= {"pods/exec"}
    policies = {one.urn for one in own if "AdmissionPolicy" in one.type}
    bindings = [one for one in own if one.type.endswith("RoleBinding")]
    assert (len(policies), len(bindings)) == (2, 2)
    assert all(policies <= stack.before(binding.urn) for binding in bindings)
