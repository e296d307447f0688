"""The pod that provisions claims: our CSI controller, and Kubernetes' own sidecars that call it."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Final

import pulumi
from gluster_sidecar.contract import (
    BACKUP,
    CLAIMS_NAME,
    CLIENT,
    CONTROLLER,
    CONTROLLER_PORT,
    SCHEDULED_LABEL,
    claims,
)
from pulumi_kubernetes.admissionregistration import v1 as admission
from pulumi_kubernetes.apps import v1 as apps
from pulumi_kubernetes.core import v1 as core
from pulumi_kubernetes.meta import v1 as meta
from pulumi_kubernetes.rbac import v1 as rbac

from gluster_stack import layout
from gluster_stack.args import GlusterClusterArgs
from gluster_stack.resources import pod
from gluster_stack.resources.admission_policy import by_accounts, declare_policy, matching, require, rule
from gluster_stack.resources.common import depending, own_metadata
from gluster_stack.resources.rbac import NAME as SIDECARS
from gluster_stack.resources.rbac import Rules, allow, declare_lease, grant, grant_everywhere
from gluster_stack.resources.scheduling import mounting, non_preempting_class
from gluster_stack.resources.traffic_report import declare_traffic_report
from gluster_stack.values.outputs import when_known

IMAGES: Final[Mapping[str, str]] = {
    "csi-provisioner": "v6.4.1@sha256:9e76a2c599ffd7a66f08feeb62ddec61e3545eaa442f8f8f6a495569c0b06829",
    "csi-resizer": "v2.3.1@sha256:d5b040c2f6ffb25127169feeb845aaf1fa3279e510d71fbebe386b5becc625cc",
    "csi-snapshotter": "v8.7.1",
}
"""The tag of each sidecar, which Kubernetes' registry never moves, and its digest where that is known."""
NO_GROUP_SNAPSHOTS: Final = "--feature-gates=CSIVolumeGroupSnapshot=false"
"""The driver makes none, and a cluster may lack their CRDs."""
_SHARED_FLAGS: Final = (
    f"--csi-address={claims.CSI_SOCKET}",
    "--timeout=30s",
    # The controller answers with the progress of a copy, and takes a long silence for lost interest.
    "--retry-interval-max=15s",
    *("--kube-api-qps=50", "--kube-api-burst=100"),
)
_FLAGS: Final[Mapping[str, tuple[str, ...]]] = {
    # Only its sweep releases the snapshot of a deleted pending PVC, by default every five minutes.
    "csi-provisioner": (
        "--extra-create-metadata",
        "--worker-threads=12",
        "--snapshot-orphan-sweep-interval=30s",
    ),
    "csi-resizer": ("--handle-volume-inuse-error=false",),  # it would watch all pods
    "csi-snapshotter": ("--extra-create-metadata", NO_GROUP_SNAPSHOTS),
}
FAILOVER_SECONDS: Final = 10
"""How long the pod stays on a Kubernetes node that Kubernetes has given up."""

_READ: Final = ("get", "list", "watch")
_SNAPSHOTS: Final = "snapshot.storage.k8s.io"
RULES: Final[Rules] = (
    ("coordination.k8s.io", "leases", (*_READ, "update", "create", "delete")),  # its own, and attachments
    ("", "configmaps", ("get", "patch")),  # its report, and the deletions that wait for the volume
    ("", "pods", ("list", "watch")),  # the plugins' addresses
)
"""API group, resource, verbs: in the storage's namespace."""
CLUSTER_RULES: Final[Rules] = (
    # What the three sidecars document, without topology and attachments.
    ("", "persistentvolumes", (*_READ, "create", "patch", "delete")),
    ("", "persistentvolumeclaims", (*_READ, "update")),
    ("", "persistentvolumeclaims/status", ("patch",)),
    ("", "events", ("list", "watch", "create", "update", "patch")),
    ("storage.k8s.io", "storageclasses", _READ),
    ("storage.k8s.io", "volumeattributesclasses", _READ),
    (_SNAPSHOTS, "volumesnapshots", (*_READ, "update")),
    (_SNAPSHOTS, "volumesnapshotcontents", (*_READ, "update", "patch")),
    (_SNAPSHOTS, "volumesnapshotcontents/status", ("update", "patch")),
    # The controller creates a class once the CRDs are there, and makes the driver its owner.
    (_SNAPSHOTS, "volumesnapshotclasses", (*_READ, "create")),
    (_SNAPSHOTS, "volumesnapshots", ("create", "delete")),  # for schedules; a policy keeps it to theirs
    ("storage.k8s.io", "csidrivers", ("get",)),
    ("", "persistentvolumeclaims", ("patch",)),  # to show their usage to their own namespaces
    # Whether a Kubernetes node that has a ReadWriteOnce claim is gone, with its pods.
    ("", "nodes", ("list", "watch")),
    ("", "pods", ("list",)),
)
EVICTION_RULES: Final[Rules] = (("", "pods", ("get",)), ("", "pods/eviction", ("create",)))
ONLY_SCHEDULED: Final = "the controller creates and deletes only the snapshots of schedules"

_CLAIMS: Final = "claims"
_WRITTEN: Final = ("/tmp",)
_SOCKETS: Final = "sockets"
_SOCKETS_MOUNT: Final = core.VolumeMountArgs(name=_SOCKETS, mount_path=claims.SOCKETS)


def image(registry: str, name: str) -> str:
    return f"{registry.rstrip('/')}/{name}:{IMAGES[name]}"


def declare_controller(
    name: str, args: GlusterClusterArgs, claim: pulumi.Resource, opts: pulumi.ResourceOptions
) -> apps.Deployment:
    """`claim` shows the folder of the claims, and is named like the controller."""
    needs = [claim, *_declare_rights(name, args, opts)]
    return apps.Deployment(
        f"{name}-controller",
        # A cluster that cannot pull the sidecars must still be able to upgrade. `status` tells.
        metadata=own_metadata(args, CONTROLLER, annotations={"pulumi.com/skipAwait": "true"}),
        spec=pod.single_replica(args, CONTROLLER, _pod(args)),
        opts=depending(opts, *needs),
    )


def _declare_rights(
    name: str, args: GlusterClusterArgs, opts: pulumi.ResourceOptions
) -> tuple[pulumi.Resource, ...]:
    labels, own = layout.cluster_labels(args.cluster_name), f"{name}-controller"
    rules = (*CLUSTER_RULES, *(EVICTION_RULES if args.evict_broken_pods else ()))
    events = layout.events_role(args.namespace)
    backups = rbac.PolicyRuleArgs(
        api_groups=[""], resources=["configmaps"], verbs=["get"], resource_names=[BACKUP]
    )
    policy = declare_policy(f"{name}-schedules", "schedules", args, _schedule_limits(args), opts)
    return (
        declare_lease(own, CONTROLLER, args, opts),
        *grant(own, CONTROLLER, RULES, args, opts, {"configmaps": CLAIMS_NAME}),
        *declare_traffic_report(name, args, opts),
        *allow(f"{name}-last-backups", "gluster-last-backups", CONTROLLER, [backups], args, opts),
        *grant_everywhere(own, "controller", CONTROLLER, rules, args, depending(opts, *policy)),
        # Claims may be in any namespace now, and so may the Events on them and their pods.
        rbac.ClusterRoleBinding(
            f"{name}-events",
            metadata=meta.ObjectMetaArgs(name=events, labels=labels),
            role_ref=rbac.RoleRefArgs(api_group="rbac.authorization.k8s.io", kind="ClusterRole", name=events),
            subjects=[
                rbac.SubjectArgs(kind="ServiceAccount", name=account, namespace=args.namespace)
                for account in (SIDECARS, CLIENT)
            ],
            opts=opts,
        ),
    )


def _schedule_limits(args: GlusterClusterArgs) -> admission.ValidatingAdmissionPolicySpecArgs:
    """Its provisioner puts finalizers on all snapshots, so an update must only leave the label alone."""
    new, old = (f"{it}.metadata.?labels[?'{SCHEDULED_LABEL}'].orValue('')" for it in ("object", "oldObject"))
    is_allowed = (
        f"request.operation == 'UPDATE' ? {new} == {old}"
        f" : (request.operation == 'CREATE' ? {new} : {old}) == '{args.namespace}'"
    )
    changes = rule(["volumesnapshots"], ["CREATE", "UPDATE", "DELETE"], group=_SNAPSHOTS)
    return admission.ValidatingAdmissionPolicySpecArgs(
        failure_policy="Fail",
        match_constraints=matching(None, [changes]),
        match_conditions=by_accounts(args.namespace, CONTROLLER),
        validations=[require(["volumesnapshots"], is_allowed, ONLY_SCHEDULED)],
    )


def _pod(args: GlusterClusterArgs) -> core.PodSpecArgs:
    leaves = [
        core.TolerationArgs(
            key=f"node.kubernetes.io/{taint}",
            operator="Exists",
            effect="NoExecute",
            toleration_seconds=FAILOVER_SECONDS,
        )
        for taint in ("not-ready", "unreachable")
    ]
    # Copies and counts are fastest beside a brick.
    near = core.WeightedPodAffinityTermArgs(weight=100, pod_affinity_term=pod.gluster_pods())
    source = core.PersistentVolumeClaimVolumeSourceArgs(claim_name=CONTROLLER)
    return core.PodSpecArgs(
        service_account_name=CONTROLLER,
        priority_class_name=non_preempting_class(args),
        enable_service_links=False,
        termination_grace_period_seconds=10,
        tolerations=[*leaves, *map(pod.toleration, args.tolerations)],
        node_selector=dict(args.client_node_selector) or None,
        affinity=core.AffinityArgs(
            node_affinity=mounting(args),
            pod_affinity=core.PodAffinityArgs(preferred_during_scheduling_ignored_during_execution=[near]),
        ),
        image_pull_secrets=pod.pull_secrets(args),
        containers=[_controller(args), *(_sidecar(args, name) for name in IMAGES)],
        volumes=[
            core.VolumeArgs(name=_CLAIMS, persistent_volume_claim=source),
            core.VolumeArgs(name=_SOCKETS, empty_dir=core.EmptyDirVolumeSourceArgs()),
            *pod.empty_volumes(_WRITTEN),
        ],
    )


def _controller(args: GlusterClusterArgs) -> core.ContainerArgs:
    flags: Sequence[str] = (
        f"--storage-class={args.claim_class_name()}",
        f"--trash-days={args.trash_days}",
        f"--overcommit-percent={args.overcommit_percent}",
        f"--copy-rate={args.copy_rate}",
        *(["--evict"] if args.evict_broken_pods else []),
    )
    return core.ContainerArgs(
        name=claims.CONTAINER,
        image=args.image,
        image_pull_policy=args.image_pull_policy,
        args=[*claims.COMMAND, *flags],
        env=pod.environment(args.settings(), ("namespace", "log_level")),
        ports=[core.ContainerPortArgs(name=pod.HEALTH, container_port=CONTROLLER_PORT, protocol="TCP")],
        security_context=pod.confined(*pod.COPYING),
        volume_mounts=[
            core.VolumeMountArgs(
                name=_CLAIMS, mount_path=claims.MOUNT_POINT, mount_propagation="HostToContainer"
            ),
            _SOCKETS_MOUNT,
            *pod.empty_mounts(_WRITTEN),
        ],
        liveness_probe=pod.http_probe("/healthz", CONTROLLER_PORT, period=20, failures=6),
        resources=core.ResourceRequirementsArgs(requests={"cpu": "20m", "memory": "96Mi"}),
    )


def _sidecar(args: GlusterClusterArgs, name: str) -> core.ContainerArgs:
    return core.ContainerArgs(
        name=name,
        image=when_known(lambda registry: image(registry, name), args.csi_registry),
        image_pull_policy="IfNotPresent",
        args=[*_SHARED_FLAGS, *_FLAGS[name]],
        security_context=pod.confined(),  # as root, who owns the socket
        volume_mounts=[_SOCKETS_MOUNT],
        resources=core.ResourceRequirementsArgs(requests={"cpu": "5m", "memory": "32Mi"}),
    )
