"""A sample application that uses the volume and serves as a template."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Final

import pulumi
from gluster_sidecar.contract import SAMPLE_APP
from pulumi_kubernetes.apps import v1 as apps
from pulumi_kubernetes.core import v1 as core

from gluster_stack.args import GlusterClusterArgs
from gluster_stack.resources.common import depending, own_metadata
from gluster_stack.resources.pod import confined, gluster_pods, pull_secrets, single_replica
from gluster_stack.resources.scheduling import fitting

NAME: Final = SAMPLE_APP
COMMAND: Final = ("python3", "-m", "gluster_sidecar.sample_app")
MOUNT_POINT: Final = "/mnt/glusterfs"
_VOLUME: Final = "files"


def declare_sample_app(
    name: str,
    args: GlusterClusterArgs,
    claim: str,
    after: Sequence[pulumi.Resource],
    opts: pulumi.ResourceOptions,
) -> apps.Deployment:
    """Declares an ordinary, unprivileged Deployment that needs no settings and mounts `claim`."""
    app = core.ContainerArgs(
        name="app",
        image=args.image,
        image_pull_policy=args.image_pull_policy,
        args=list(COMMAND),
        security_context=confined("DAC_OVERRIDE"),  # the volume's top folder may belong to another user
        volume_mounts=[
            core.VolumeMountArgs(
                name=_VOLUME,
                mount_path=MOUNT_POINT,
                # If the client on this Kubernetes node dies, the new client's mount reaches this container
                # too.
                mount_propagation="HostToContainer",
            ),
            core.VolumeMountArgs(name="tmp", mount_path="/tmp"),
        ],
        readiness_probe=_check(period=5, failures=1),
        # Covers what mount propagation cannot fix: a restarted container gets the current mount.
        liveness_probe=_check(period=10, failures=3),
        resources=core.ResourceRequirementsArgs(requests={"cpu": "20m", "memory": "32Mi"}),
    )
    source = core.PersistentVolumeClaimVolumeSourceArgs(claim_name=claim)
    spec = core.PodSpecArgs(
        containers=[app],
        volumes=[
            core.VolumeArgs(name=_VOLUME, persistent_volume_claim=source),
            core.VolumeArgs(name="tmp", empty_dir=core.EmptyDirVolumeSourceArgs()),
        ],
        automount_service_account_token=False,
        enable_service_links=False,
        termination_grace_period_seconds=30,
        affinity=_affinity(args),
        image_pull_secrets=pull_secrets(args),
    )
    return apps.Deployment(
        f"{name}-sample-app",
        metadata=own_metadata(args, NAME),
        spec=single_replica(args, NAME, spec),
        opts=depending(opts, *after),
    )


def _check(*, period: int, failures: int) -> core.ProbeArgs:
    return core.ProbeArgs(
        exec_=core.ExecActionArgs(command=[*COMMAND, "--check"]),
        period_seconds=period,
        timeout_seconds=40,
        failure_threshold=failures,
    )


def _affinity(args: GlusterClusterArgs) -> core.AffinityArgs:
    """Prefers Kubernetes nodes without a brick. It is no requirement: in a small cluster every Kubernetes
    node has one."""
    term = core.WeightedPodAffinityTermArgs(weight=100, pod_affinity_term=gluster_pods())
    return core.AffinityArgs(
        node_affinity=fitting(args),
        pod_anti_affinity=core.PodAntiAffinityArgs(
            preferred_during_scheduling_ignored_during_execution=[term]
        ),
    )
