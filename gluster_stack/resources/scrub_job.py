"""The CronJob that compares the copies on a schedule. It may only list bricks (`tool_policy`)."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Final

import pulumi
from gluster_sidecar import contract
from gluster_sidecar.contract import schedule
from gluster_sidecar.contract.scrub import IDLE, SCRUB
from gluster_sidecar.contract.tools import INVENTORY, module_command
from pulumi_kubernetes.batch import v1 as batch
from pulumi_kubernetes.core import v1 as core
from pulumi_kubernetes.meta import v1 as meta

from gluster_stack import layout
from gluster_stack.args import GlusterClusterArgs
from gluster_stack.resources.admission_policy import declare_policy
from gluster_stack.resources.common import depending, own_metadata
from gluster_stack.resources.pod import environment, job_template, pull_secrets, toleration, unprivileged
from gluster_stack.resources.rbac import Rules, grant
from gluster_stack.resources.scheduling import fitting
from gluster_stack.resources.tool_policy import Tool, brick_pattern

COMMAND: Final = ("python3", "-m", "gluster_sidecar.cli.scheduled")
LATE_SECONDS: Final = 3600
"""A run that cannot start within this time is skipped, so that it does not move into busy hours."""
LISTS: Final = "the scrub only lists the bricks of storage nodes"
RECORDS: Final = "the scrub only records its result"

RULES: Final[Rules] = (
    ("", "configmaps", ("list", "patch")),  # the sets and their copies; the result
    ("", "pods", ("list",)),  # the pod of each copy
    ("", "pods/exec", ("get", "create")),  # a WebSocket needs `get`, and newer API servers check both
    ("", "events", ("create",)),  # the result
)
"""API group, resource, verbs."""


def declare_scrub(
    name: str, args: GlusterClusterArgs, after: Sequence[pulumi.Resource], opts: pulumi.ResourceOptions
) -> batch.CronJob:
    """Declares the CronJob, its permissions, and the policy that limits them."""
    name = f"{name}-scrub"
    results = [contract.SCRUBBED_ANNOTATION, contract.DIFFERENCES_ANNOTATION]
    tool = Tool(module_command(INVENTORY, *IDLE), (brick_pattern(args), ""), LISTS, results, RECORDS)
    policy = declare_policy(name, "scrub", args, tool.limits(args, SCRUB), opts)
    limited = depending(opts, *after, *policy)
    granted = grant(name, SCRUB, RULES, args, limited, {"configmaps": contract.STATUS_NAME})
    own = layout.workload_labels(args.cluster_name, SCRUB)
    # A retry would read the whole volume again.
    job = batch.JobSpecArgs(backoff_limit=0, template=job_template(own, _pod(args)))
    return batch.CronJob(
        name,
        metadata=own_metadata(args, SCRUB),
        spec=batch.CronJobSpecArgs(
            schedule=schedule.parse(args.scrub_schedule),
            time_zone="Etc/UTC",
            concurrency_policy="Forbid",
            starting_deadline_seconds=LATE_SECONDS,
            successful_jobs_history_limit=1,
            failed_jobs_history_limit=3,
            job_template=batch.JobTemplateSpecArgs(metadata=meta.ObjectMetaArgs(labels=own), spec=job),
        ),
        opts=depending(opts, *granted),
    )


def _pod(args: GlusterClusterArgs) -> core.PodSpecArgs:
    container = core.ContainerArgs(
        name="scrub",
        image=args.image,
        image_pull_policy=args.image_pull_policy,
        args=[*COMMAND, str(args.scrub_rate)],
        env=environment(args.settings(), ("namespace",)),
        security_context=unprivileged(),
        resources=core.ResourceRequirementsArgs(requests={"cpu": "50m", "memory": "128Mi"}),
    )
    return core.PodSpecArgs(
        service_account_name=SCRUB,
        restart_policy="Never",
        enable_service_links=False,
        tolerations=[*map(toleration, args.tolerations)] or None,
        affinity=core.AffinityArgs(node_affinity=fitting(args)),
        image_pull_secrets=pull_secrets(args),
        containers=[container],
    )
