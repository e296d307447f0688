"""A GKE cluster with a GlusterFS volume, and a web site whose pods share it.

One `pulumi up` creates the cluster and a registry, builds and pushes the image with Docker, and then adds the
storage and the site. docs/google.md has every step.
"""

from __future__ import annotations

import json
import sys
from pathlib import Path

import pulumi
import pulumi_docker_build as docker
import pulumi_gcp as gcp
import pulumi_kubernetes as k8s

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))

from gluster_stack import (
    GlusterClaim,
    GlusterClaimArgs,
    GlusterCluster,
    GlusterClusterArgs,
    kubernetes_provider,
)

config, google = pulumi.Config(), pulumi.Config("gcp")
project, zone = google.require("project"), google.require("zone")
region = zone.rpartition("-")[0]
nodes = config.require_int("nodes")  # Pulumi.yaml has the defaults

# --- network, registry, and an account for the machines that may pull from it

network = gcp.compute.Network("network", name="gluster", auto_create_subnetworks=False)
subnetwork = gcp.compute.Subnetwork(
    "machines", name="gluster", network=network.id, region=region, ip_cidr_range="10.10.0.0/20"
)
registry = gcp.artifactregistry.Repository(
    "images", repository_id="gluster", location=region, format="DOCKER"
)
account = gcp.serviceaccount.Account("machines", account_id="gluster-machines")
member = account.email.apply(lambda email: f"serviceAccount:{email}")
logs = gcp.projects.IAMMember(
    "logs", project=project, role="roles/container.defaultNodeServiceAccount", member=member
)
reader = gcp.artifactregistry.RepositoryIamMember(
    "reader",
    repository=registry.name,
    location=region,
    role="roles/artifactregistry.reader",
    member=member,
)

# --- the cluster: one pool for storage alone, one for everything else

cluster = gcp.container.Cluster(
    "cluster",
    name="gluster",
    location=zone,
    network=network.id,
    subnetwork=subnetwork.id,
    ip_allocation_policy=gcp.container.ClusterIpAllocationPolicyArgs(),
    release_channel=gcp.container.ClusterReleaseChannelArgs(channel="REGULAR"),
    workload_identity_config=gcp.container.ClusterWorkloadIdentityConfigArgs(
        workload_pool=f"{project}.svc.id.goog"
    ),
    remove_default_node_pool=True,
    initial_node_count=1,
    deletion_protection=False,  # True once the data matters
)


def pool(name: str, machine_type: str, count: int, *, storage: bool) -> gcp.container.NodePool:
    """Declares a pool of x86 machines. An upgrade adds a machine before it drains one, one at a time.

    The size is fixed. If you add autoscaling, the nodes' pods have annotations that keep their machines.
    """
    taint = gcp.container.NodePoolNodeConfigTaintArgs(key="storage", value="gluster", effect="NO_SCHEDULE")
    return gcp.container.NodePool(
        name,
        name=name,
        cluster=cluster.id,
        node_count=count,
        node_config=gcp.container.NodePoolNodeConfigArgs(
            machine_type=machine_type,
            disk_size_gb=30,  # boot disks count against the region's SSD quota
            service_account=account.email,
            oauth_scopes=["https://www.googleapis.com/auth/cloud-platform"],
            workload_metadata_config=gcp.container.NodePoolNodeConfigWorkloadMetadataConfigArgs(
                mode="GKE_METADATA"
            ),
            labels={"pool": name},
            taints=[taint] if storage else [],
        ),
        upgrade_settings=gcp.container.NodePoolUpgradeSettingsArgs(max_surge=1, max_unavailable=0),
        management=gcp.container.NodePoolManagementArgs(auto_repair=True, auto_upgrade=True),
        opts=pulumi.ResourceOptions(depends_on=[logs, reader]),
    )


machines = pool("storage", config.require("machineType"), nodes, storage=True)
others = pool("apps", "e2-standard-2", 2, storage=False)

# Docker pushes with the login that `gcloud auth configure-docker` has set up.
image = docker.Image(
    "image",
    context=docker.BuildContextArgs(location="../../sidecar"),
    platforms=[docker.Platform.LINUX_AMD64],  # that of the machines, also if yours is Arm
    tags=[registry.name.apply(lambda name: f"{region}-docker.pkg.dev/{project}/{name}/gluster-stack:latest")],
    push=True,
    build_on_preview=False,
)
pulumi.export("image", image.ref)
pulumi.export(
    "credentialsCommand",
    f"gcloud container clusters get-credentials gluster --zone {zone} --project {project}",
)


# --- a bucket for backups, which the storage's jobs reach without a key


def declare_bucket() -> pulumi.Output[str]:
    """Returns the repository in it. The bucket outlives a destroy; `keptBucket` gives it to a new stack."""
    if kept := config.get("keptBucket"):
        bucket = gcp.storage.Bucket.get("backups", kept)
    else:
        bucket = gcp.storage.Bucket(
            "backups",
            location=region,
            uniform_bucket_level_access=True,  # Workload Identity needs it
            public_access_prevention="enforced",
            opts=pulumi.ResourceOptions(retain_on_delete=True),
        )
    jobs = bucket.project_number.apply(
        lambda number: (
            f"principal://iam.googleapis.com/projects/{number:.0f}/locations/global"
            f"/workloadIdentityPools/{project}.svc.id.goog/subject/ns/gluster/sa/gluster-backup"
        )
    )
    gcp.storage.BucketIAMMember(
        "backups",
        bucket=bucket.name,
        role="roles/storage.objectUser",
        member=jobs,
        opts=pulumi.ResourceOptions(depends_on=[cluster]),  # which creates the pool
    )
    pulumi.export("bucket", bucket.name)
    return bucket.name.apply(lambda name: f"gs:{name}:/gluster")


# --- the storage, and pods that use it


def kubeconfig(name: str, endpoint: str, certificate: str) -> str:
    """Returns a kubeconfig that uses the current Google login and contains no secret."""
    plugin = {
        "apiVersion": "client.authentication.k8s.io/v1beta1",
        "command": "gke-gcloud-auth-plugin",
        "provideClusterInfo": True,
        "interactiveMode": "Never",
    }
    server = {"server": f"https://{endpoint}", "certificate-authority-data": certificate}
    return json.dumps(
        {
            "apiVersion": "v1",
            "kind": "Config",
            "clusters": [{"name": name, "cluster": server}],
            "users": [{"name": name, "user": {"exec": plugin}}],
            "contexts": [{"name": name, "context": {"cluster": name, "user": name}}],
            "current-context": name,
        }
    )


def declare_storage() -> None:
    certificate = cluster.master_auth.apply(lambda auth: auth.cluster_ca_certificate or "")
    access = pulumi.Output.all(cluster.name, cluster.endpoint, certificate).apply(lambda a: kubeconfig(*a))
    kubernetes = kubernetes_provider("kubernetes", kubeconfig=access)
    password = config.get_secret("backupPassword")
    gluster = GlusterCluster(
        "gluster",
        GlusterClusterArgs(
            project=project,
            zone=zone,
            image=image.ref,  # with its digest, so that a new build rolls the nodes
            node_count=nodes,
            replication=3,
            disk_size_gb=config.require_int("diskSizeGb"),
            node_selector={"pool": "storage"},
            tolerations=[{"key": "storage", "operator": "Exists", "effect": "NoSchedule"}],
            architectures=["amd64"],
            backup={} if password is None else {"repository": declare_bucket()},
            protect_disks=False,  # True once the data matters
        ),
        pulumi.ResourceOptions(providers=[kubernetes], depends_on=[machines, others]),
    )
    if password is not None:
        k8s.core.v1.Secret(
            "backup",
            metadata=k8s.meta.v1.ObjectMetaArgs(name="gluster-backup", namespace="gluster"),
            string_data={"RESTIC_PASSWORD": password},
            opts=pulumi.ResourceOptions(provider=kubernetes, depends_on=[gluster]),
        )
    # Applications run in their own namespaces, and each sees only its folder of the volume.
    files = GlusterClaim(
        "site",
        GlusterClaimArgs(
            namespace="default", cluster=gluster.reference, directory="site", make_directory=True
        ),
        pulumi.ResourceOptions(providers=[kubernetes]),
    )
    declare_site(files, pulumi.ResourceOptions(provider=kubernetes, depends_on=[files]))
    for name, value in gluster.outputs().items():
        pulumi.export(name, value)


def declare_site(files: GlusterClaim, opts: pulumi.ResourceOptions) -> None:
    """Declares three pods that serve the same files from any machine. Each sees what the others write."""
    labels = {"app": "site"}
    core = k8s.core.v1
    claim = core.PersistentVolumeClaimVolumeSourceArgs(claim_name=files.claim)
    # With the propagation, the site works again after the client on its machine has restarted.
    mount = core.VolumeMountArgs(
        name="files", mount_path="/usr/share/nginx/html", mount_propagation="HostToContainer"
    )
    server = core.ContainerArgs(
        name="nginx",
        image="nginx:1.29",
        volume_mounts=[mount],
    )
    k8s.apps.v1.Deployment(
        "site",
        metadata=k8s.meta.v1.ObjectMetaArgs(name="site", namespace=files.namespace),
        spec=k8s.apps.v1.DeploymentSpecArgs(
            replicas=3,
            selector=k8s.meta.v1.LabelSelectorArgs(match_labels=labels),
            template=core.PodTemplateSpecArgs(
                metadata=k8s.meta.v1.ObjectMetaArgs(labels=labels),
                spec=core.PodSpecArgs(
                    containers=[server],
                    volumes=[core.VolumeArgs(name="files", persistent_volume_claim=claim)],
                ),
            ),
        ),
        opts=opts,
    )


declare_storage()
