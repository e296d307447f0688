"""The arguments of a storage cluster. `config.validation` validates them.

Each setting has its default and its description here. `make reference` writes them into Pulumi.yaml and the
manual, so the docstrings are for users.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import MISSING, dataclass, field, fields
from pathlib import Path
from types import MappingProxyType
from typing import Any, Final

import pulumi
from gluster_sidecar.contract import AUTHORITY, CLUSTER_DOMAIN, KUBELET_FOLDER
from gluster_sidecar.contract.scrub import RATE
from gluster_sidecar.contract.settings import KUBE_NODES, Settings
from gluster_sidecar.contract.volume_options import DURABILITY, LATENCY, PROFILES
from gluster_sidecar.contract.witnesses import FIRST_WITNESS

from gluster_stack import layout
from gluster_stack.values import spelling

_IMAGE_FILE: Final = Path(__file__).with_name("released_image.txt")
RELEASED_IMAGE: Final = _IMAGE_FILE.read_text().strip() if _IMAGE_FILE.exists() else ""
"""The signed image of this release, by digest. Only the wheel of `python -m release` has it."""
FOUNDATION: Final = "gluster-foundation"
"""The ConfigMap with the settings that cannot change."""
OWN_NAMESPACE: Final = "gluster"
MAX_NODES: Final = FIRST_WITNESS - 1
WITNESS_SHARE: Final = 8
"""A witness needs an inode and a block for each file. With ext4, an eighth of a disk has as many inodes as
the whole has room for files of 128 KiB."""
SMALLEST_WITNESS_GB: Final = 10


def _texts(**values: str) -> Any:
    """Returns a field for a mapping of strings, with `values` as its default."""
    return field(default_factory=lambda: MappingProxyType(values))


@dataclass(frozen=True, slots=True, kw_only=True)
class GlusterClusterArgs:
    """A storage cluster.

    A field of type `pulumi.Input` takes an Output, such as the name of an image that the same program builds.
    All other fields determine which resources are declared, so they must be known in a preview.
    """

    project: pulumi.Input[str] = ""
    """Google Cloud project of the disks; must be given unless `storage_class` is."""
    zone: str = ""
    """Google Cloud zone of the disks and of the Kubernetes nodes that use them; ignored if `zones` is set."""
    zones: Sequence[str] = ()
    """Zones of one region over which the copies of every file are spread. Empty means the one zone of
    Google's disks, or any zone with `storage_class`."""
    storage_class: str = ""
    """StorageClass that provides the storage nodes' disks. If empty, the stack declares disks of Google
    Cloud."""
    node_count: int = 2
    """Number of storage nodes with data, a multiple of `replication`. Each needs its own Kubernetes node.
    Raise it to grow, and lower it to shrink."""
    spare_count: int = 0
    """Number of spare storage nodes beyond `node_count`, each with its own Kubernetes node and disk. A spare
    replaces a storage node that stays down."""
    replication: int = 2
    """Copies of every file, and the size of a replica set. Each pair of copies gets a witness. It can later
    go only from 2 to 3."""
    arbiter: bool = False
    """Makes the third of three copies hold only names and attributes. It still breaks ties."""
    grace_seconds: int = 1800
    """Seconds that a storage node may stay away before a spare replaces it. Allow enough time to upgrade a
    Kubernetes node."""
    environment: str = "test"
    """Value of the label `environment` on the storage pods."""
    namespace: str = ""
    """Namespace of the storage cluster. Empty means `gluster`, which the stack creates. Any other must exist,
    unless `create_namespace` is set."""
    create_namespace: bool = False
    """Creates the namespace. `pulumi destroy` then deletes it with all that is in it."""
    cluster_name: str = "glusterfs-cluster"
    """Name of the Service by which clients find the volume."""
    cluster_port: int = 1
    """Port of that Service. Any will do, because GlusterFS uses 24007."""
    access: str = "machines"
    """Who may connect to GlusterFS: this cluster's `machines`, or everybody who reaches them (`open`)."""
    client_networks: Sequence[str] = ()
    """Addresses and networks of outside clients that may connect as well, such as 10.1.0.0/16."""
    encryption: str = ""
    """Encryption between Kubernetes nodes: `tls` or `none`. Empty means `tls`, but a cluster that admits
    outside clients must choose. A change needs no pause (docs/security.md)."""
    certificate_authority: str = ""
    """Secret in the namespace, with `tls.crt` and `tls.key` of the authority that signs the Kubernetes nodes'
    certificates. If empty, the cluster creates its own."""
    volume_name: str = "data"
    """Name of the GlusterFS volume."""
    brick_name: str = "data"
    """A storage node's disk is mounted at `/<brick_name>`, and its brick is the folder `brick` there."""
    profile: str = "general"
    """Preset of volume options: `general`, `small-files` or `large-files`."""
    volume_options: Mapping[str, Any] = _texts()
    """Options of the GlusterFS volume, which override those of `profile` and `durability`. Set one by `pulumi
    config set --path 'volumeOptions["network.ping-timeout"]' 10`. features.shard, cluster.nufa,
    cluster.switch, cluster.use-anonymous-inode, storage.gfid2path and storage.linux-aio must keep their
    defaults."""
    durability: str = "synced"
    """What survives a power cut: only what was `synced`, or also all `acknowledged` changes of names and
    attributes, which are then much slower (docs/performance.md)."""
    disk_size_gb: int = 1000
    """Size of each storage node's disk in GB. It can be raised later, but never lowered."""
    witness_size_gb: int = 0
    """Size of each witness's disk in GB, if it needs more than an eighth of `disk_size_gb` (docs/copies.md).
    It can be raised later, but never lowered."""
    disk_type: str = "pd-balanced"
    """Google's type of new disks, such as pd-ssd or hyperdisk-balanced (docs/google.md). Existing disks keep
    their type, IOPS, throughput and key."""
    disk_iops: int = 0
    """Operations per second of a new hyperdisk; 0 for Google's default."""
    disk_throughput: int = 0
    """MB per second of a new hyperdisk; 0 for Google's default."""
    disk_key: pulumi.Input[str] = ""
    """Cloud KMS key that encrypts new disks, as projects/P/locations/L/keyRings/R/cryptoKeys/K; empty for one
    of Google's."""
    disk_labels: Mapping[str, pulumi.Input[str]] = _texts()
    """Labels of the disks at Google, in addition to the stack's own."""
    disk_prefix: str = layout.DISK_PREFIX
    """Storage node 1's disk is `<disk_prefix>-node-1-disk`, which must be unique in project and zone."""
    file_system: str = ""
    """File system of Google's disks: `xfs` or `ext4`. Empty means the one that the cluster was made with, and
    `xfs` for a new cluster."""
    protect_disks: bool = True
    """Refuses to delete storage nodes and their disks. Before a shrink or a destroy, turn it off and run
    `pulumi up`."""
    retain_disks: bool = False
    """Leaves the disks at Google when a shrink or a destroy removes their storage nodes. Run `pulumi up`
    after setting it."""
    snapshot_hours: int = 0
    """Hours between two snapshots of each disk, 24 at most; 0 for none (docs/how-to/snapshots.md)."""
    snapshot_days: int = 14
    """Days that a snapshot is kept."""
    image: pulumi.Input[str] = RELEASED_IMAGE
    """The storage's image, as the Kubernetes nodes can pull it. Only a released wheel has a default
    (docs/how-to/verify-release.md)."""
    hold_op_version: bool = False
    """Keeps the operating version of GlusterFS after an upgrade, and gives no PVC a home, so that you can
    return to the old image (docs/how-to/upgrade.md)."""
    image_pull_policy: str = "IfNotPresent"
    """When a Kubernetes node pulls the image: `IfNotPresent`, `Always` or `Never`."""
    image_pull_secrets: Sequence[pulumi.Input[str]] = ()
    """Names of Secrets in the namespace by which the Kubernetes nodes may pull the image."""
    architectures: Sequence[str] = ()
    """CPU architectures that can run the image, such as amd64; empty if all Kubernetes nodes can."""
    sleep_seconds: int = 5
    """Seconds between two reconciliations of a sidecar when nothing happens."""
    unhealthy_seconds: int = 15
    """Seconds that a sidecar waits after a failed reconciliation."""
    provisioning: bool = True
    """Declares a StorageClass, and the Deployment gluster-controller that gives each of its PVCs a folder
    with a quota."""
    claim_class: str = ""
    """Name of the StorageClass for PVCs; empty for `<namespace>-shared`. After a change, PVCs of the former
    class cannot grow."""
    default_claim_class: bool = False
    """Gives `claim_class` to PVCs that name none. Of several default classes, Kubernetes takes the newest."""
    claim_parameters: Mapping[str, Any] = _texts()
    """Parameters of that class, for new PVCs: `owner`, `group`, `mode`, `onDelete`, `holdSeconds`,
    `multiAttach`, `snapshots` and `placement` (docs/claims.md)."""
    trash_days: int = 7
    """Days for which the files of a deleted PVC can be restored."""
    overcommit_percent: int = 100
    """How much PVCs and snapshots may request in total, in percent of the volume's size; 0 for no limit."""
    copy_rate: int = 100
    """MB per second that snapshots, clones and restores may copy together."""
    evict_broken_pods: bool = True
    """Evicts a pod that a restarted client has left with a dead mount. It respects disruption budgets."""
    csi_registry: pulumi.Input[str] = "registry.k8s.io/sig-storage"
    """Where the images of Kubernetes' CSI sidecars are, or a mirror that keeps their digests."""
    sample_app: bool = False
    """Runs the Deployment gluster-sample-app, which mounts the volume at /mnt/glusterfs."""
    status_page: bool = False
    """Runs the Deployment gluster-page, which serves `kubectl gluster page` and keeps the charts of the last
    day."""
    scrub_schedule: str = "0 2 * * 6"
    """When the CronJob gluster-scrub compares all copies, as a cron schedule in UTC; empty for never. It
    reports differences and repairs nothing."""
    scrub_rate: int = RATE
    """MB per second that each storage node may read during a scheduled scrub."""
    backup: Mapping[str, pulumi.Input[str]] = _texts()
    """Backups of all PVCs with restic: `repository`, and optionally `secret`, `schedule`, `keepDaily` and the
    other keys in docs/backup.md. Empty for none."""
    node_selector: Mapping[str, pulumi.Input[str]] = _texts()
    """Labels that a Kubernetes node must have to run a storage node, such as a node pool's."""
    client_node_selector: Mapping[str, pulumi.Input[str]] = _texts()
    """Labels that a Kubernetes node must have for its pods to mount the volume; empty for all."""
    check_cluster: bool = True
    """Makes the preview refuse what the Kubernetes cluster cannot run (docs/how-to/change-settings.md). Turn
    it off if an autoscaler adds the nodes."""
    cluster_domain: str = CLUSTER_DOMAIN
    """DNS suffix of the Services in this Kubernetes cluster."""
    kubelet_folder: str = KUBELET_FOLDER
    """Root directory of the kubelet. k0s and MicroK8s have it elsewhere (docs/kubernetes.md)."""
    tolerations: Sequence[Mapping[str, Any]] = ()
    """Tolerations of the storage nodes' pods, as in a pod's manifest."""
    priority_class: pulumi.Input[str] = ""
    """Priority class of the storage nodes and the driver. Empty means `system-node-critical`, whose pods are
    the last to be evicted or killed."""
    glusterd_requests: Mapping[str, Any] = _texts(cpu="100m", memory="256Mi")
    """Resource requests of glusterd and its bricks. A value replaces the whole default."""
    glusterd_limits: Mapping[str, Any] = _texts()
    """Resource limits of glusterd and its bricks. A brick that exceeds the memory limit is killed."""
    sidecar_requests: Mapping[str, Any] = _texts(cpu="20m", memory="64Mi")
    """Resource requests of the sidecar."""
    sidecar_limits: Mapping[str, Any] = _texts()
    """Resource limits of the sidecar."""
    monitoring: str = "none"
    """Who scrapes the metrics and raises the alerts: `none`, `prometheus-operator` (a PodMonitor and a
    PrometheusRule) or `google` (a PodMonitoring and Rules for its managed Prometheus)."""
    monitoring_labels: Mapping[str, pulumi.Input[str]] = _texts()
    """Labels by which Prometheus selects the objects that `monitoring` creates, such as `release` with the
    name of the Helm release."""
    measure_latency: bool = False
    """Makes bricks time their clients' requests, for the metric `gluster_brick_request_seconds`."""
    runbook_url: str = ""
    """Web address of your copy of the folder docs/runbooks. Each alert then links to its page in the
    annotation `runbook_url`."""
    log_level: str = "info"
    """Lowest level that the sidecars and the CSI driver log: `debug` (adds API requests and queries of
    glusterd), `info`, `warning` or `error`. A change restarts the storage nodes one by one, and reaches a
    client when its pod is replaced."""

    def __post_init__(self) -> None:
        for item in fields(self):
            object.__setattr__(self, item.name, spelling.normalize(item.name, getattr(self, item.name)))
        if self.namespace == "":
            object.__setattr__(self, "namespace", OWN_NAMESPACE)
            object.__setattr__(self, "create_namespace", self.create_namespace or True)  # a bad value stays

    def settings(self) -> Settings:
        """The sidecar's settings. Holds nothing that changes with the number of storage nodes."""
        return Settings(
            pod_labels=layout.shared_labels(self.environment),
            sleep_seconds=self.sleep_seconds,
            unhealthy_seconds=self.unhealthy_seconds,
            cluster_name=self.cluster_name,
            cluster_port=self.cluster_port,
            volume_name=self.volume_name,
            brick_name=self.brick_name,
            replication=self.replication,
            arbiter=self.arbiter,
            namespace=self.namespace,
            cluster_domain=self.cluster_domain,
            kubelet_folder=self.kubelet_folder,
            access=self.access,
            client_networks=tuple(self.client_networks),
            authority=self.certificate_authority or AUTHORITY,
            log_level=self.log_level,
        )

    def is_encrypted(self) -> bool:
        return self.encryption != "none"

    def needs_filter(self) -> bool:
        """Whether only the firewall keeps pods off the storage nodes."""
        return self.access == KUBE_NODES and not self.is_encrypted()

    def server(self) -> str:
        """The name by which clients find the storage nodes."""
        return f"{self.cluster_name}.{self.namespace}.svc.{self.cluster_domain}"

    def claim_class_name(self) -> str:
        return self.claim_class or layout.claim_class(self.namespace)

    def nodes(self) -> tuple[layout.Node, ...]:
        """All storage nodes in the order of their numbers, the spares last."""
        return layout.nodes(
            self.node_count,
            self.namespace,
            spares=self.spare_count,
            zones=self.zone_names(),
            disk_prefix=self.disk_prefix,
            domain=self.cluster_domain,
        )

    def witnesses(self) -> tuple[layout.Node, ...]:
        return layout.witnesses(self.nodes(), self.zone_names()) if self.replication == 2 else ()

    def members(self) -> tuple[layout.Node, ...]:
        """All storage nodes, the witnesses last."""
        return (*self.nodes(), *self.witnesses())

    def size_gb(self, node: layout.Node) -> int:
        """The size of this storage node's disk."""
        if not node.witness:
            return self.disk_size_gb
        share = -(-self.disk_size_gb // WITNESS_SHARE)
        return max(self.witness_size_gb, share, min(SMALLEST_WITNESS_GB, self.disk_size_gb))

    def zone_names(self) -> tuple[str, ...]:
        """Returns the zones in node order, or one empty name if a storage node may be in any zone."""
        return tuple(self.zones) or ("" if self.storage_class else self.zone,)

    def options(self) -> dict[str, str]:
        """Returns the options that the settings imply as strings, overridden by `volume_options`."""
        given = {key: _option(value) for key, value in self.volume_options.items()}
        latency = LATENCY if self.measure_latency else {}
        return {**DURABILITY[self.durability], **PROFILES[self.profile], **latency, **given}


def _option(value: object) -> str:
    """Formats a value. Booleans, which `pulumi config set --path` produces, become `on` and `off`."""
    return ("on" if value else "off") if isinstance(value, bool) else str(value)


@dataclass(frozen=True, slots=True, kw_only=True)
class ClusterReference:
    """Identifies an existing storage cluster by three of its arguments, with the same defaults.

    For a cluster in the same program, use `GlusterCluster.reference`.
    """

    namespace: pulumi.Input[str] = OWN_NAMESPACE
    """Namespace of the storage cluster."""
    cluster_name: pulumi.Input[str] = "glusterfs-cluster"
    """Name of the clients' Service."""
    volume_name: pulumi.Input[str] = "data"
    """Name of the GlusterFS volume."""
    after: Sequence[pulumi.Resource] = ()
    """Resources that claims depend on. They are deleted after the claims."""


@dataclass(frozen=True, slots=True, kw_only=True)
class GlusterClaimArgs:
    """A claim for a volume or one folder of it."""

    namespace: pulumi.Input[str]
    """Namespace of the claim, and of the pods that use it."""
    claim: pulumi.Input[str] = ""
    """Name by which pods use the claim. Defaults to the name of the Pulumi resource."""
    cluster: ClusterReference = ClusterReference()
    """The storage cluster. Defaults to the one with the default namespace and names."""
    directory: pulumi.Input[str] = ""
    """Folder of the volume to mount; empty for the whole volume."""
    make_directory: bool = False
    """Creates the folder (owner root, mode 0755) if it does not exist."""
    capacity: str = "1Gi"
    """Capacity of the PersistentVolume, at least 1Gi. `kubectl gluster status` adds these up. It is no
    quota."""
    read_only: bool = False
    mount_options: Sequence[str] = ()
    """Options of `mount.glusterfs`, such as `acl`."""


def default(name: str) -> Any:
    """Default of a field; None for one that must be given."""
    item = next(item for item in fields(GlusterClusterArgs) if item.name == name)
    if item.default is not MISSING:
        return item.default
    return item.default_factory() if item.default_factory is not MISSING else None
