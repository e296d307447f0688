"""What other pods of the storage's namespace may use, on a real API server with the real controllers."""

import json

import pytest
from gluster_sidecar.contract import AUTHORITY, BACKUP, CLIENT_CERTIFICATE, CLUSTER_LABEL, CONTROLLER
from gluster_sidecar.contract.changes import MAINTENANCE

from gluster_stack.admission.internals import INTERNAL
from gluster_stack.resources import rbac
from lab.csi_images import snapshot_crds
from tests.engine.paper_machines import apply, declared
from tests.waiting import wait_for

pytestmark = [pytest.mark.lab, pytest.mark.thorough]

NAMESPACE = "mixed"
SETTINGS = {"namespace": NAMESPACE, "backup": {"repository": "gs:bucket:/", "secret": "restic"}}
LABEL = {CLUSTER_LABEL: "glusterfs-cluster"}
ADMINISTRATOR, DEVELOPER, OPERATOR = (), ("--as=developer",), ("--as=operator",)
"""The developer may create workloads and PVCs. The operator may also exec into pods."""
WORKLOADS = "pods,rc,deployments,replicasets,statefulsets,daemonsets,jobs,cronjobs,pvc"
APP = {"name": "app", "image": "app"}


def mounting(**source):
    return {"volumes": [{"name": "it", **source}]}


def of_claim(name):
    return mounting(persistentVolumeClaim={"claimName": name})


USES = [
    *(
        (f"PVC {name}", of_claim(name))
        for name in ("gluster-1", "gluster-1001", CONTROLLER, BACKUP, MAINTENANCE)
    ),
    *(
        (f"Secret {name}", mounting(secret={"secretName": name}))
        for name in (AUTHORITY, CLIENT_CERTIFICATE, "restic")
    ),
    (f"Secret {AUTHORITY}", mounting(projected={"sources": [{"secret": {"name": AUTHORITY}}]})),
    (f"Secret {AUTHORITY}", {"containers": [{**APP, "envFrom": [{"secretRef": {"name": AUTHORITY}}]}]}),
    (
        f"Secret {AUTHORITY}",
        {
            "initContainers": [
                {
                    **APP,
                    "name": "first",
                    "env": [{"name": "KEY", "valueFrom": {"secretKeyRef": {"name": AUTHORITY, "key": "k"}}}],
                }
            ]
        },
    ),
    (f"ServiceAccount {rbac.NAME}", {"serviceAccountName": rbac.NAME}),
]


def workload(kind, uses, labels=None):
    labels = {"app": "app", **(labels or {})}
    pod = {"metadata": {"name": "app", "labels": labels}, "spec": {"containers": [APP], **uses}}
    job = {"template": {**pod, "spec": {**pod["spec"], "restartPolicy": "Never"}}}
    version, spec = {
        "Pod": ("v1", pod["spec"]),
        "ReplicationController": ("v1", {"template": pod}),
        "Job": ("batch/v1", job),
        "CronJob": ("batch/v1", {"schedule": "0 0 * * *", "jobTemplate": {"spec": job}}),
    }.get(kind, ("apps/v1", {"selector": {"matchLabels": labels}, "template": pod}))
    return {"apiVersion": version, "kind": kind, "metadata": pod["metadata"], "spec": spec}


def kubectl(plane, *words, stdin=None):
    return plane.kubectl("-n", NAMESPACE, *words, stdin=stdin)


def refusal(plane, who, manifest):
    try:
        kubectl(plane, "create", *who, "--dry-run=server", "-f", "-", stdin=json.dumps(manifest))
    except AssertionError as error:
        return str(error)
    return ""


@pytest.fixture(scope="module")
def guarded(plane):
    """The pod and the CronJob `earlier` have mounted an internal PVC since before the policy."""
    plane.kubectl("create", "namespace", NAMESPACE)
    wait_for("it has its account", lambda: kubectl(plane, "get", "serviceaccounts", "-oname"))
    earlier = {"name": "earlier", "namespace": NAMESPACE}
    apply(
        plane, [{**workload(kind, of_claim(MAINTENANCE)), "metadata": earlier} for kind in ("Pod", "CronJob")]
    )
    for user, resources in (("developer", WORKLOADS), ("operator", f"{WORKLOADS},pods/exec")):
        kubectl(plane, "create", "role", user, "--verb=create,get,patch", f"--resource={resources}")
        kubectl(plane, "create", "rolebinding", user, f"--role={user}", f"--user={user}")
    apply(plane, declared(("ServiceAccount", "AdmissionPolicy", "AdmissionPolicyBinding"), **SETTINGS))
    wait_for("the policy is in force", lambda: INTERNAL in refusal(plane, (), workload("Pod", USES[0][1])))
    return plane


@pytest.mark.parametrize(("named", "uses"), USES)
def test_another_pod_cannot_use_what_is_internal(guarded, named, uses):
    assert f"{named} {INTERNAL}" in refusal(guarded, ADMINISTRATOR, workload("Pod", uses))


@pytest.mark.parametrize(
    "kind",
    [
        "Pod",
        "ReplicationController",
        "Deployment",
        "ReplicaSet",
        "StatefulSet",
        "DaemonSet",
        "Job",
        "CronJob",
    ],
)
def test_the_storages_label_counts_only_from_those_who_have_full_access(guarded, kind):
    labelled = workload(kind, of_claim(MAINTENANCE), LABEL)
    assert INTERNAL in refusal(guarded, DEVELOPER, labelled)
    assert refusal(guarded, OPERATOR, labelled) == ""
    assert refusal(guarded, DEVELOPER, workload(kind, of_claim("glusterfs-cluster"))) == ""


def test_a_workload_cannot_be_changed_to_use_it(guarded):
    kubectl(guarded, "create", *DEVELOPER, "-f", "-", stdin=json.dumps(workload("Deployment", {}, LABEL)))
    change = json.dumps({"spec": {"template": {"spec": of_claim(MAINTENANCE)}}})
    with pytest.raises(AssertionError, match=INTERNAL):
        kubectl(guarded, "patch", *DEVELOPER, "deployment/app", "-p", change)
    kubectl(guarded, "delete", "deployment/app")


def test_an_internal_pvc_cannot_be_cloned(guarded):
    def clone(name):
        spec = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
        spec["dataSource"] = {"kind": "PersistentVolumeClaim", "name": name}
        manifest = {"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": "clone"}}
        return refusal(guarded, DEVELOPER, {**manifest, "spec": spec})

    wait_for("the policy is in force", lambda: f"PVC gluster-1 {INTERNAL}" in clone("gluster-1"))
    assert clone("gluster-1-files") == ""


def test_an_internal_pvc_has_snapshots_only_from_those_who_have_full_access(guarded):
    def snapshot(who, **source):
        manifest = {"apiVersion": "snapshot.storage.k8s.io/v1", "kind": "VolumeSnapshot"}
        return refusal(guarded, who, {**manifest, "metadata": {"name": "it"}, "spec": {"source": source}})

    definitions = ("-f", str(snapshot_crds(print)))
    guarded.kubectl("apply", "--server-side", *definitions)
    try:
        guarded.kubectl("wait", "--for=condition=Established", *definitions)
        kubectl(guarded, "create", "role", "snapshots", "--verb=create", "--resource=volumesnapshots")
        kubectl(
            guarded, "create", "rolebinding", "snapshots", "--role=snapshots", "--group=system:authenticated"
        )
        wait_for("they may", lambda: not snapshot(DEVELOPER, persistentVolumeClaimName="gluster-1-files"))
        assert f"PVC gluster-1 {INTERNAL}" in snapshot(DEVELOPER, persistentVolumeClaimName="gluster-1")
        assert snapshot(OPERATOR, persistentVolumeClaimName="gluster-1") == ""
        assert snapshot(DEVELOPER, volumeSnapshotContentName="imported") == ""
    finally:
        guarded.kubectl("delete", *definitions)


def test_a_pod_from_before_the_policy_can_still_be_labelled(guarded):
    assert "labeled" in kubectl(guarded, "label", *DEVELOPER, "pod/earlier", "team=web")


def test_a_workload_from_before_the_policy_cannot_pose_as_the_storages(guarded):
    change = json.dumps({"spec": {"jobTemplate": {"spec": {"template": {"metadata": {"labels": LABEL}}}}}})
    with pytest.raises(AssertionError, match=INTERNAL):
        kubectl(guarded, "patch", *DEVELOPER, "cronjob/earlier", "-p", change)


def test_the_controllers_create_the_storages_own_pods(guarded):
    kinds = ("PriorityClass", "Deployment", "CronJob", "PodTemplate", "ReplicationController")
    apply(guarded, declared(kinds, **SETTINGS))
    kubectl(guarded, "create", "job", "now", f"--from=cronjob/{BACKUP}", *OPERATOR)
    for name in ("gluster-node-1", CONTROLLER, BACKUP):
        wait_for(name, lambda name=name: kubectl(guarded, "get", "pods", f"-lname={name}", "-oname"))
