"""The PVC and the pod template of the maintenance Jobs."""

import pytest
from gluster_sidecar.common.kube.parse.claims import claims
from gluster_sidecar.contract import backup
from gluster_sidecar.contract.changes import COMMAND, MAINTENANCE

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
