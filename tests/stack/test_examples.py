"""The programs in examples/ on Pulumi's mocks: every resource and argument exists, and fits the stack."""

from __future__ import annotations

import json
import runpy
import warnings

import pulumi_gcp as gcp
import pytest
import yaml
from pulumi.runtime.rpc import is_rpc_secret

from tests.stack.examples import POOL, template
from tests.stack.recording import (
    ANSWERS,
    BUCKET,
    CLAIM,
    CONTROLLER,
    CRON_JOB,
    DEPLOYMENT,
    DISK,
    MAP,
    PROVIDER,
    ROOT,
    SECRET,
    Recording,
    run,
    settings,
)

with warnings.catch_warnings():
    warnings.simplefilter("ignore", DeprecationWarning)  # as in recording.py
    _ = (
        gcp.container.Cluster,
        gcp.artifactregistry.Repository,
        gcp.projects.IAMMember,
        gcp.serviceaccount.Account,
        gcp.storage.Bucket,
    )

GKE = ROOT / "examples/gke"
BUILT = "docker-build:index:Image"


def gke(**settings) -> Recording:
    given = {"gcp:project": "gluster-lab", "gcp:zone": "us-central1-b"}
    declared = yaml.safe_load((GKE / "Pulumi.yaml").read_text())["config"]
    texts = {key: str(item["default"]) for key, item in declared.items()} | settings
    own = {f"gluster-stack:{key}": text for key, text in texts.items()}  # the mocks' project
    return run(lambda: runpy.run_path(str(GKE / "program.py"), run_name="__main__"), {**given, **own})


@pytest.fixture(scope="module")
def whole() -> Recording:
    recording = gke()
    assert not recording.refusal
    return recording


def test_the_nodes_run_the_image_that_the_program_builds_for_their_machines(whole: Recording) -> None:
    (image,) = whole.of(BUILT)
    assert image.object["tags"] == ["us-central1-docker.pkg.dev/gluster-lab/gluster/gluster-stack:latest"]
    assert image.object["platforms"] == ["linux/amd64"]
    assert (GKE / image.object["context"]["location"] / "Dockerfile").exists()
    assert {one["image"] for one in template(whole, 1)["spec"]["containers"]} == {ANSWERS[BUILT]["ref"]}
    assert image.urn in whole.before(whole.one(CONTROLLER, "gluster-1").urn)


def test_nodes_go_to_the_pool_that_is_made_for_them(whole: Recording) -> None:
    pool = whole.one(POOL, "storage").object
    spec = template(whole, 1)["spec"]
    assert spec["nodeSelector"].items() <= pool["nodeConfig"]["labels"].items()
    (taint,), (toleration,) = pool["nodeConfig"]["taints"], spec["tolerations"]
    assert taint["key"] == toleration["key"]
    assert pool["nodeCount"] == len(whole.of(DISK)) == 3
    assert pool["upgradeSettings"] == {"maxSurge": 1, "maxUnavailable": 0}


def test_all_disks_fit_a_small_quota_during_an_upgrade_of_the_machines(whole: Recording) -> None:
    pools = [pool.object for pool in whole.of(POOL)]
    boot = [pool["nodeConfig"]["diskSizeGb"] for pool in pools for _ in range(int(pool["nodeCount"]))]
    needed = sum(boot) + sum(disk.object["size"] for disk in whole.of(DISK))
    assert f"needs {needed:.0f} GB, and {max(boot):.0f} more" in (ROOT / "docs/google.md").read_text()
    assert needed + max(boot) <= 250


def test_the_site_gets_the_mount_of_a_restarted_client(whole: Recording) -> None:
    site = whole.one(DEPLOYMENT, "site")
    (server,) = site.object["spec"]["template"]["spec"]["containers"]
    assert [mount["mountPropagation"] for mount in server["volumeMounts"]] == ["HostToContainer"]


def test_storage_uses_the_cluster_and_goes_before_its_machines(whole: Recording) -> None:
    (provider,) = whole.of(PROVIDER)
    config = json.loads(provider.object["kubeconfig"])
    assert config["clusters"][0]["cluster"]["server"] == "https://192.0.2.1"
    (component,) = [r for r in whole.requests.values() if r.type == "gluster-stack:index:GlusterCluster"]
    assert {r.urn for r in whole.of(POOL)} <= component.depends_on
    site = whole.one(DEPLOYMENT, "site")
    (volume,) = site.object["spec"]["template"]["spec"]["volumes"]
    claim = whole.one(CLAIM, "site")
    assert volume["persistentVolumeClaim"]["claimName"] == claim.object["metadata"]["name"]
    assert site.object["metadata"]["namespace"] == claim.object["metadata"]["namespace"] == "default"
    assert claim.urn in site.depends_on


def test_a_password_adds_a_bucket_that_only_the_backups_reach_and_that_outlives_the_stack(whole):
    assert not whole.of(BUCKET)
    recording = gke(backupPassword="a-password")
    (bucket,), (member,) = recording.of(BUCKET), recording.of("gcp:storage/bucketIAMMember:BucketIAMMember")
    assert bucket.object["uniformBucketLevelAccess"]
    assert bucket.raw.retainOnDelete
    job = recording.manifest(CRON_JOB, "gluster-backup")
    pod = job["spec"]["jobTemplate"]["spec"]["template"]["spec"]
    (cluster,) = recording.of("gcp:container/cluster:Cluster")
    assert member.object["member"] == (
        "principal://iam.googleapis.com/projects/123456789012/locations/global/workloadIdentityPools"
        f"/{cluster.object['workloadIdentityConfig']['workloadPool']}"
        f"/subject/ns/{job['metadata']['namespace']}/sa/{pod['serviceAccountName']}"
    )
    assert "gs:backups-1a2b3c4:/gluster" in str(recording.manifest(MAP, "gluster-backup"))
    (secret,) = [one for one in recording.requests.values() if "a-password" in str(one.object)]
    assert (secret.type, secret.object["metadata"]["name"]) == (
        SECRET,
        pod["volumes"][1]["secret"]["secretName"],
    )
    assert is_rpc_secret(secret.object["stringData"])


def test_the_gitops_program_takes_the_settings_of_its_stack_and_a_prune_destroys_nothing(monkeypatch) -> None:
    folder = ROOT / "examples/gitops"
    spec = yaml.safe_load((folder / "stack.yaml").read_text())["spec"]
    project = yaml.safe_load((folder / "program/Pulumi.yaml").read_text())
    given = {key.removeprefix(f"{project['name']}:"): value for key, value in spec["config"].items()}
    monkeypatch.setattr("gluster_stack.program._stop_quietly", lambda: None)
    found = run(lambda: runpy.run_path(str(folder / "program" / project["main"])), settings(**given))
    assert not found.refusal
    assert len(found.of(CONTROLLER)) == 3
    assert (spec["destroyOnFinalize"], spec["refresh"]) == (False, True)
