"""Names of objects and containers, ports, labels and annotations. Pure."""

from __future__ import annotations

from enum import StrEnum
from functools import lru_cache
from typing import Final

DOMAIN: Final = "gluster-stack.dev"
"""The domain of every label, annotation and finalizer of this project."""

DRAIN_FINALIZER: Final = f"{DOMAIN}/drain"
"""Holds a member object in Kubernetes until its node's data is safe elsewhere."""

KIND_LABEL: Final = f"{DOMAIN}/kind"
"""On our ConfigMaps; one of `Kind`. The sidecars watch the ConfigMaps that have it."""

CLUSTER_LABEL: Final = f"{DOMAIN}/cluster"
"""On every object of a storage cluster; the cluster's name."""

NODE_LABEL: Final = f"{DOMAIN}/node"
"""On a node's pod and member object; the node's number."""

STORAGE_LABEL: Final = f"{DOMAIN}/storage"
"""On the PersistentVolume of a `GlusterClaim`; the namespace of the storage cluster. Its leader frees the
volume when the PVC is deleted, so that a PVC of the same name binds again."""

SPARE_ANNOTATION: Final = f"{DOMAIN}/spare"
"""On a member object, written by the stack: `true` if the node is a spare, else `false`. It overrides the
plan, so that a node that becomes a spare gets no brick before the plan is updated. It is not in the data,
because most providers replace a ConfigMap whose data changes, and a wanted member is never deleted."""

TEMPLATE_ANNOTATION: Final = f"{DOMAIN}/template"
"""On a pod and in its ReplicationController's template: the `template_mark` of that template. A pod is
outdated if its value differs from its ReplicationController's. This happens because a ReplicationController
does not replace pods when its template changes."""

OVERRIDE_ANNOTATION: Final = f"{DOMAIN}/take-as-right"
"""On a member object, written by `kubectl gluster take-as-right`: `host:path PROCESS` of the node's running
brick. It makes the leader trust this copy although it may lack writes. The leader removes the annotation
after using it."""
GUARDED: Final = ("persistentvolumeclaims", "replicationcontrollers")
"""The kinds of a node's objects that have `BRICKS_ANNOTATION`, as in the API's paths."""

BRICKS_ANNOTATION: Final = f"{DOMAIN}/bricks"
"""On a storage node's ReplicationController and PVC, written by the leader: the paths of the bricks on its
disk that may hold data of the volume, separated by spaces. The leader sets it before creating a brick, and
clears it once the disk is proven to hold no needed data. While it is set, the stack's admission policy
(`gluster_stack/admission/deletion.py`) makes the API server refuse every request to delete the object."""

SCRUBBED_ANNOTATION: Final = f"{DOMAIN}/scrubbed"
"""On the status object, written by a scrub: when the last complete scrub began that found no
difference, in seconds since 1970. The leader exports it as a metric."""
DIFFERENCES_ANNOTATION: Final = f"{DOMAIN}/differences"
"""On the status object, written by a scheduled scrub: the number of entries whose copies differ. The leader
reports it until a complete scrub finds none and removes it."""
JOBS_ANNOTATION: Final = f"{DOMAIN}/jobs"
"""On the status object, written by the leader: the Jobs of backups, rehearsals and scrubs that wait for their
pod or have failed, as JSON."""
CLOCKS_ANNOTATION: Final = f"{DOMAIN}/clocks"
"""On the status object, written by the leader: the Kubernetes nodes whose clocks are off, and the seconds
that each is ahead of the API server, as JSON."""
START_SECONDS_ANNOTATION: Final = f"{DOMAIN}/start-seconds"
"""On such a Job, written by an operator: how long it may wait for its pod, instead of 30 minutes."""
NOT_STARTED_ANNOTATION: Final = f"{DOMAIN}/not-started"
"""On such a Job, written by the leader as it ends it: why its pod did not start."""
RESULT_ANNOTATION: Final = f"{DOMAIN}/result"
"""On the Job of a command, written by its pod: the result, as JSON in xz and base64."""

RECOVERY_ANNOTATION: Final = f"{DOMAIN}/recovery"
"""On the status object, written by the Job of a recovery: the bricks that were given up, and how far the
recovery is, as JSON. The leader repeats its phase on the clients' EndpointSlice."""
IMPORTED_ANNOTATION: Final = f"{DOMAIN}/imported-from"
"""On a PVC that `kubectl gluster import` has created: its source, until the final run. Any other import
needs a confirmation."""
DEFERRED_ANNOTATION: Final = f"{DOMAIN}/deferred"
"""On the ConfigMap `CLAIMS_NAME`, written by the controller: the IDs of the PVCs and snapshots that were
deleted while the volume was down, separated by spaces."""

DATA_ANNOTATION: Final = f"{DOMAIN}/data"
"""On the clients' EndpointSlice, written by the leader: the state of the worst replica set, to announce to
pods. Absent if too many Kubernetes nodes can mount the volume."""

HOME_STATES_ANNOTATION: Final = f"{DOMAIN}/home-states"
"""Beside `DATA_ANNOTATION`: `ID=STATE` for each PVC whose home is in a better state, separated by spaces."""

CLAIMS_ANNOTATION: Final = f"{DOMAIN}/claims"
"""On the ConfigMap `CLAIMS_NAME`, written by the controller: the provisioned PVCs and snapshots that exist.
While it is set, the API server refuses to delete that ConfigMap, which stops a destroy."""
BACKUP_ANNOTATION: Final = f"{DOMAIN}/backup"
"""On a PVC, written by its owner, also as a label: `false` leaves it out of backups, and `snapshot` has it
backed up as one instant."""
MULTI_ATTACH_ANNOTATION: Final = f"{DOMAIN}/multi-attach"
"""On a ReadWriteOnce PVC, written by its owner: `false` lets one node mount it at a time, and `true`
lets several. Without it, the PersistentVolume's attribute of the same name decides."""
READERS_ANNOTATION: Final = f"{DOMAIN}/share-read-only"
"""On a ReadWriteMany PVC, written by its owner: the namespaces whose PVCs may borrow its files to read them,
or `*` for all."""
WRITERS_ANNOTATION: Final = f"{DOMAIN}/share-read-write"
"""On a ReadWriteMany PVC, written by its owner: the namespaces whose PVCs may borrow its files to read and
write them, or `*` for all."""
BORROW_ANNOTATION: Final = f"{DOMAIN}/borrow-from"
"""On a new PVC, written by its owner: `NAMESPACE/NAME` of the PVC whose files it shows. It has no effect once
the PVC is bound."""
WITHDRAWN_ANNOTATION: Final = f"{DOMAIN}/withdrawn"
"""On a borrower's PersistentVolume, written by the controller: why new pods cannot mount it. It outlasts the
owner's PVC."""
USAGE_ANNOTATION: Final = f"{DOMAIN}/usage"
"""On a PVC, written by the controller: its usage, snapshots and last backup as JSON, for `kubectl gluster
usage`."""
SNAPSHOTS_ANNOTATION: Final = f"{DOMAIN}/snapshots"
"""On a PVC, written by its owner: how many hourly, daily and weekly snapshots to keep, or `off`."""
SCHEDULED_LABEL: Final = f"{DOMAIN}/scheduled"
"""On a VolumeSnapshot that a schedule has made: the storage's namespace. One without it never expires."""
SCHEDULED_FOR_ANNOTATION: Final = f"{DOMAIN}/scheduled-for"
"""On such a snapshot: the ID of its PVC."""
EXPIRES_ANNOTATION: Final = f"{DOMAIN}/expires"
"""On such a snapshot whose PVC is deleted: when the controller deletes it too."""
RESTORING_ANNOTATION: Final = f"{DOMAIN}/restoring"
"""On a PVC that is half changed or damaged, and is therefore not backed up: the ID of the backup that it is
being restored from, or what else has not finished."""
CHANGED_BY_ANNOTATION: Final = f"{DOMAIN}/changed-by"
"""On a PVC: the last Job of a command that may have changed its files."""
IMPORTED_FILES_ANNOTATION: Final = f"{DOMAIN}/imported-files"
"""On a PVC: a digest of its files' attributes, if the last import has left only its own copies there."""
BACKUP_SETTINGS_ANNOTATION: Final = f"{DOMAIN}/backup-settings"
"""On the ConfigMap `BACKUP`, written by the stack: the setting `backup`, as JSON."""
REMOUNTED_REASON: Final = "StorageRemounted"
"""The reason of the Event that a holder puts on a pod whose client it has restarted."""
SUBPATH_GONE_REASON: Final = "StorageSubPathGone"
"""The reason of the Event that a holder puts on a container whose subPath no longer exists."""

FIELD_MANAGER: Final = "gluster-sidecar"
"""The sidecars' field manager. It must not begin with `kubectl`, because the Pulumi provider takes over the
fields of such managers."""

GLUSTERD_PORT: Final = 24007
"""glusterd, on the Kubernetes node's network: for its peers, and for clients that fetch the volume file."""
BRICK_PORT_FIRST: Final = 49152
BRICK_PORT_LAST: Final = 49215
"""Bricks, and nothing else of ours, listen in this range on the Kubernetes node's network."""
KNOCK_PORT: Final = BRICK_PORT_LAST
"""No brick uses the last port of the range. A pod that reaches it has passed the tables."""
HEALTH_PORT: Final = 24098
"""The sidecar's /healthz, /readyz and /metrics, on the Kubernetes node's network."""

PAGE: Final = "gluster-page"
"""The Deployment that serves the status page, its ServiceAccount and Role."""
PAGE_PORT: Final = 9809
"""Serves the status page only to connections from within its pod, such as those of `kubectl port-forward`.
/healthz is open to all."""

CONTROLLER: Final = "gluster-controller"
"""The Deployment that provisions claims, its ServiceAccount, its Lease and its own claim."""
CONTROLLER_PORT: Final = 9810
"""The controller's /healthz and /metrics, on its pod's own address."""

SAMPLE_APP: Final = "gluster-sample-app"
"""The Deployment of the sample app, and its pods' label `name`."""

BACKUP: Final = "gluster-backup"
"""The CronJob of the backups, its ServiceAccount, its own claim, and the ConfigMap with its report."""
REHEARSAL: Final = "gluster-rehearsal"
"""The CronJob that rehearses a restore."""

DATA_CONTAINER: Final = "glusterd"
SIDECAR_CONTAINER: Final = "sidecar"

RUN_DIRECTORY: Final = "/run"
"""Shared by both containers of a pod. Holds glusterd's socket and the files they exchange (`run_files`)."""


class Kind(StrEnum):
    BACKUP = "backup"
    HOMES = "homes"
    MEMBER = "member"
    PLAN = "plan"
    SETTLED = "settled"
    STATUS = "status"


def storage_node_name(node: int) -> str:
    """Returns the name of a storage node's ReplicationController, Service and PVC."""
    return f"gluster-{node}"


CLUSTER_DOMAIN: Final = "cluster.local"
"""The DNS suffix of Services in nearly every cluster."""


@lru_cache(maxsize=4096)
def host_name(node: int, namespace: str, domain: str = CLUSTER_DOMAIN) -> str:
    """Name of the node in the pool and in every brick; it outlives pod, address and Kubernetes node."""
    return f"{storage_node_name(node)}.{namespace}.svc.{domain}"


@lru_cache(maxsize=4096)
def node_of_host(host: str) -> int | None:
    """The node number behind a `host_name`; None for a host that is not ours."""
    first = host.split(".", 1)[0]
    prefix, _, number = first.rpartition("-")
    return int(number) if prefix == "gluster" and number.isdecimal() else None


def pod_label_name(node: int) -> str:
    """Value of the pod label `name`."""
    return f"gluster-node-{node}"


def disk_name(node: int) -> str:
    return f"gluster-persistent-storage-node-{node}-disk"


def member_name(node: int) -> str:
    return f"gluster-member-{node}"


def volume_name(node: int, namespace: str) -> str:
    """Name of the node's PersistentVolume; those belong to no namespace, so the namespace is in the name."""
    return f"{namespace}-{storage_node_name(node)}"


PLAN_NAME: Final = "gluster-plan"
SETTLED_NAME: Final = "gluster-settled"
STATUS_NAME: Final = "gluster-status"
OBSERVED_NAME: Final = "gluster-observed"
CLAIMS_NAME: Final = "gluster-claims"
TRAFFIC_NAME: Final = "gluster-traffic"
LEASE_NAME: Final = "gluster-actor"
BUDGET_PREFIX: Final = "gluster-set-"
"""The name of a replica set's PodDisruptionBudget, without the set's number."""


def endpoint_slice_name(cluster_name: str) -> str:
    return f"{cluster_name}-members"
