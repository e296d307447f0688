"""A storage cluster as one Pulumi component. The constructor lists all of its parts."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any, Final

import pulumi
from gluster_sidecar.codec import camel_case
from gluster_sidecar.contract.witnesses import pair_of

from gluster_stack import disks
from gluster_stack.admission.deletion import abandon_command, declare_guard
from gluster_stack.admission.internals import declare_internals_guard
from gluster_stack.admission.running_clients import declare_client_guard
from gluster_stack.admission.sidecar_limits import declare_sidecar_limits
from gluster_stack.args import ClusterReference, GlusterClaimArgs, GlusterClusterArgs
from gluster_stack.backup import declare_backup
from gluster_stack.claim import GlusterClaim
from gluster_stack.config import third_copy
from gluster_stack.config.cautions import cautions
from gluster_stack.config.immutable import declare_immutable_settings
from gluster_stack.config.validation import problem, problems
from gluster_stack.connection.placement import Placement
from gluster_stack.connection.providers import kubernetes_provider
from gluster_stack.maintenance import declare_maintenance
from gluster_stack.monitoring.objects import declare_monitoring
from gluster_stack.node import Common, GlusterNode
from gluster_stack.provisioning import declare_claims_guard, declare_provisioning
from gluster_stack.resources.common import depending
from gluster_stack.resources.csi_driver import declare_driver
from gluster_stack.resources.homes import declare_homes
from gluster_stack.resources.membership import declare_observed, declare_plan, declare_settled, declare_status
from gluster_stack.resources.namespace import declare_namespace
from gluster_stack.resources.pod import mark_of
from gluster_stack.resources.protection import declare_protection, refuse_smaller
from gluster_stack.resources.rbac import declare_access
from gluster_stack.resources.sample_app import MOUNT_POINT, declare_sample_app
from gluster_stack.resources.scheduling import declare_scheduling
from gluster_stack.resources.scrub_job import declare_scrub
from gluster_stack.resources.service import declare_client_entry, on_ipv4
from gluster_stack.resources.status_page import declare_page
from gluster_stack.resources.tls_secrets import declare_keys
from gluster_stack.resources.viewer import declare_viewer
from gluster_stack.values.outputs import checked
from gluster_stack.values.problems import Problem, Say, refuse
from gluster_stack.values.validators import format_value

TYPE: Final = "gluster-stack:index:GlusterCluster"


class GlusterCluster(pulumi.ComponentResource):
    """`args.node_count` nodes, their volume, a StorageClass and a claim for it, and an optional sample app.

    Uses the `kubernetes` and `gcp` providers in `opts`. Any Kubernetes provider will do, but the one from
    `kubernetes_provider` does best. If none is given, the component creates such a one.
    """

    # Pulumi's component host treats every annotation here as an output, so only outputs are annotated.
    volume_name: pulumi.Output[str]
    """Name of the GlusterFS volume."""
    cluster_service: pulumi.Output[str]
    """Name of the Service by which clients find it."""
    node_names: pulumi.Output[list[str]]
    """Names of the nodes' ReplicationControllers, Services and claims."""
    disk_names: pulumi.Output[list[str]]
    """Names of the nodes' disks at Google, or of their claims where a StorageClass provides the disks."""
    claim_name: pulumi.Output[str]
    """Name of the claim by which pods of the namespace mount the volume."""
    claim_class: pulumi.Output[str]
    """Name of the StorageClass for claims in any namespace; empty without `provisioning`."""
    mount_command: pulumi.Output[str]
    """How to mount the volume from a Kubernetes node with a GlusterFS client."""
    status_command: pulumi.Output[str]
    """Command that shows the state of the cluster."""
    abandon_command: pulumi.Output[str]
    """Command that lets a destroy delete the data although no sidecar runs. A destroy runs no program, but
    its preview lists the outputs."""

    def __init__(
        self,
        name: str,
        args: GlusterClusterArgs,
        opts: pulumi.ResourceOptions | None = None,
        *,
        say: Say | None = None,
        placements: Mapping[str, Placement] | None = None,
    ) -> None:
        """Raises RunError, before anything is declared, with one line for each invalid value. An invalid
        Output is reported in the same way once it is known.

        `say` formats a problem as such a line, for programs that have their own names for the settings.
        With the `placements` of `read_placements`, a roll keeps the nodes on their Kubernetes nodes.
        """
        title, say = f"GlusterCluster {name} cannot be declared:", say or _say
        refuse(title, problems(args), say)
        super().__init__(TYPE, name, None, opts)
        args = checked(args, lambda field, value: refuse(title, problem(args, field, value), say))
        provider = self.get_provider("kubernetes:core/v1:Pod") or kubernetes_provider(
            f"{name}-kubernetes", opts=pulumi.ResourceOptions(parent=self)
        )
        self.kubernetes = provider
        root = pulumi.ResourceOptions(parent=self, provider=provider)
        within = depending(root, *declare_namespace(name, args, root))
        foundation, file_system = declare_immutable_settings(name, args, title, say, within)
        child = depending(root, foundation)
        shared = (
            *declare_access(name, args, child),
            *declare_sidecar_limits(name, args, child),
            *declare_internals_guard(name, args, child),
            *declare_keys(name, args, child),
            *declare_scheduling(name, args, child),
            declare_status(name, args, child),
            declare_observed(name, args, child),
            *declare_homes(name, args, child),
        )
        guard = declare_guard(name, args, child)
        clients = declare_client_entry(name, args, child)
        storage = disks.select_backend(args).declare_disks(
            name, args, usable := on_ipv4(clients[0], foundation), file_system, child
        )
        mark = mark_of(args)
        # Nodes are components, so they take `providers`. Their children inherit the protection.
        whole = pulumi.ResourceOptions(parent=self, providers=[provider], protect=args.protect_disks)
        common = Common(
            name=name,
            args=args,
            template_mark=mark,
            foundation=usable,
            disks=storage,
            guard=guard,
            shared=shared,
            never_smaller=refuse_smaller(name, say),
            placements=placements or {},
        )
        self.nodes = tuple(GlusterNode(common, node, whole) for node in args.nodes())
        self.witnesses = tuple(
            GlusterNode(common, node, whole, [self.nodes[number - 1] for number in pair_of(node.number)])
            for node in args.witnesses()
        )
        everyone = (*self.nodes, *self.witnesses)
        for node in everyone:
            node.join(self.witnesses)
        members = [node.member for node in everyone]
        copies = third_copy.plan_keys(args, foundation)
        guarded = pulumi.ResourceOptions.merge(child, third_copy.refuse_fewer(name, args, say))
        self.plan = declare_plan(name, args, mark, members, guarded, copies)
        self.settled = settled = declare_settled(name, args, mark, self.plan, child, copies)
        last: list[pulumi.Resource] = [settled, *clients]
        driver = declare_driver(
            name, args, [*shared, *declare_client_guard(name, args, child)], child, self.plan, [settled]
        )
        self.reference = ClusterReference(
            namespace=args.namespace,
            cluster_name=args.cluster_name,
            volume_name=args.volume_name,
            # Includes the settled object, so that a destroy stops at a claim that pods still use before it
            # deletes the plan or anything else that they need.
            after=[*driver, settled, *clients],
        )
        self.claim = GlusterClaim(
            name,
            GlusterClaimArgs(claim=args.cluster_name, namespace=args.namespace, cluster=self.reference),
            pulumi.ResourceOptions(parent=self, providers=[provider], depends_on=[foundation]),
        )
        last += [self.claim.persistent_volume_claim]
        if args.provisioning:
            last += declare_provisioning(name, args, self.reference, child)
        if args.sample_app:
            last.append(declare_sample_app(name, args, args.cluster_name, last, child))
        if args.status_page:
            last.append(declare_page(name, args, [settled], child))
        if args.scrub_schedule:
            last.append(declare_scrub(name, args, [settled], child))
        last.append(declare_maintenance(name, args, self.reference, child))
        if args.backup:
            last += declare_backup(name, args, self.reference, child)
        last += declare_viewer(name, args, child)
        last += declare_monitoring(name, args, [settled], child)
        last += [*storage.shared, *shared]
        if args.provisioning:
            last.append(declare_claims_guard(name, args, last, child))
        declare_protection(name, args, last, child)
        for caution in cautions(args):
            pulumi.warn(caution, self)
        known = pulumi.Output.from_input
        self.volume_name = known(args.volume_name)
        self.cluster_service = known(args.cluster_name)
        self.node_names = known([node.name for node in args.members()])
        self.disk_names = pulumi.Output.all(*(node.disk.name for node in everyone))
        self.claim_name = known(args.cluster_name)
        self.claim_class = known(args.claim_class_name() if args.provisioning else "")
        self.mount_command = known(f"mount -t glusterfs {args.server()}:/{args.volume_name} {MOUNT_POINT}")
        self.status_command = known(f"kubectl gluster status --namespace {args.namespace}")
        self.abandon_command = known(abandon_command(args))
        self.register_outputs(self.outputs())

    def outputs(self) -> dict[str, pulumi.Output[Any]]:
        """Returns all outputs under the names that a stack exports."""
        return {camel_case(name): getattr(self, name) for name in GlusterCluster.__annotations__}


def _say(problem: Problem) -> str:
    """
    >>> _say(Problem("node_count", 3, "must be even", 4))
    'node_count=3: must be even; 4 would do'
    """
    return f"{problem.field}={format_value(problem.value)}: {problem.explanation()}"
