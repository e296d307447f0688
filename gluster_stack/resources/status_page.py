"""The status page in the cluster, for `kubectl gluster page`.

The page answers only connections from inside its pod, such as those of `kubectl port-forward`. So Kubernetes
RBAC decides who may read it. The Service gives it a name to forward to, and other pods get only /healthz.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import Final

import pulumi
from gluster_sidecar import contract
from pulumi_kubernetes.apps import v1 as apps
from pulumi_kubernetes.core import v1 as core

from gluster_stack import layout
from gluster_stack.args import GlusterClusterArgs
from gluster_stack.resources.common import depending, own_metadata
from gluster_stack.resources.pod import environment, http_probe, pull_secrets, single_replica, unprivileged
from gluster_stack.resources.rbac import Rules, grant, grant_everywhere
from gluster_stack.resources.scheduling import fitting, non_preempting_class

COMMAND: Final = ("python3", "-m", "gluster_sidecar.page")

RULES: Final[Rules] = (
    ("", "configmaps", ("get", "list", "watch")),  # what the sidecars report
    ("", "pods", ("list", "watch")),  # where they run, and which pods use claims of this namespace
    ("", "events", ("list",)),  # what happened
    ("coordination.k8s.io", "leases", ("get",)),  # which sidecar is the leader
)
"""API group, resource, verbs. The page only reads."""
CLUSTER_RULES: Final[Rules] = (("", "nodes", ("list",)), ("", "persistentvolumes", ("list",)))


def declare_page(
    name: str, args: GlusterClusterArgs, after: Sequence[pulumi.Resource], opts: pulumi.ResourceOptions
) -> core.Service:
    """Declares one pod that reads the cluster's state and keeps the graphs of the last hours."""
    granted = grant(f"{name}-page", contract.PAGE, RULES, args, opts)
    seen = grant_everywhere(f"{name}-page", "page", contract.PAGE, CLUSTER_RULES, args, opts)
    container = core.ContainerArgs(
        name="page",
        image=args.image,
        image_pull_policy=args.image_pull_policy,
        args=list(COMMAND),
        env=environment(args.settings(), ("namespace",)),
        security_context=unprivileged(),
        readiness_probe=http_probe("/healthz", contract.PAGE_PORT, period=5, failures=1),
        liveness_probe=http_probe("/healthz", contract.PAGE_PORT, period=60, failures=5),
        resources=core.ResourceRequirementsArgs(requests={"cpu": "10m", "memory": "64Mi"}),
    )
    spec = core.PodSpecArgs(
        service_account_name=contract.PAGE,
        priority_class_name=non_preempting_class(args),
        enable_service_links=False,
        affinity=core.AffinityArgs(node_affinity=fitting(args)),
        image_pull_secrets=pull_secrets(args),
        containers=[container],
    )
    selector = layout.workload_selector(args.cluster_name, contract.PAGE)
    metadata = own_metadata(args, contract.PAGE)
    # `up` waits for the new pod, which in a full cluster needs the room of the old one.
    strategy = apps.DeploymentStrategyArgs(
        type="RollingUpdate", rolling_update=apps.RollingUpdateDeploymentArgs(max_surge=0, max_unavailable=1)
    )
    deployment = apps.Deployment(
        f"{name}-page",
        metadata=metadata,
        spec=single_replica(args, contract.PAGE, spec, strategy),
        opts=depending(opts, *after, *granted, *seen),
    )
    port = core.ServicePortArgs(name="http", port=contract.PAGE_PORT, target_port=contract.PAGE_PORT)
    return core.Service(
        f"{name}-page",
        metadata=metadata,
        spec=core.ServiceSpecArgs(type="ClusterIP", selector=selector, ports=[port]),
        opts=depending(opts, deployment),
    )
