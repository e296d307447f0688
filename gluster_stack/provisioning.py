"""Claims on demand: the StorageClass, its controller, and the guard that keeps a destroy from their files."""

from __future__ import annotations

from collections.abc import Sequence

import pulumi
from gluster_sidecar import contract
from gluster_sidecar.contract import claims
from pulumi_kubernetes.admissionregistration import v1 as admission
from pulumi_kubernetes.core import v1 as core
from pulumi_kubernetes.meta import v1 as meta
from pulumi_kubernetes.storage import v1 as storage

from gluster_stack import layout
from gluster_stack.args import ClusterReference, GlusterClaimArgs, GlusterClusterArgs
from gluster_stack.claim import own_claim
from gluster_stack.resources.admission_policy import declare_policy, matching, rule
from gluster_stack.resources.common import depending, own_metadata
from gluster_stack.resources.csi_controller import declare_controller
from gluster_stack.resources.team import declare_team_role


def declare_provisioning(
    name: str, args: GlusterClusterArgs, cluster: ClusterReference, opts: pulumi.ResourceOptions
) -> tuple[pulumi.Resource, ...]:
    """Declares the controller, the class, and the role for teams."""
    folder = GlusterClaimArgs(
        claim=contract.CONTROLLER,
        namespace=args.namespace,
        cluster=cluster,
        directory=claims.FOLDER,
        make_directory=True,
        mount_options=["acl"],  # so that copies keep them
    )
    claim = own_claim(f"{name}-controller", folder, opts)
    controller = declare_controller(name, args, claim, opts)
    default = {"storageclass.kubernetes.io/is-default-class": "true"} if args.default_claim_class else {}
    storage_class = storage.StorageClass(
        f"{name}-claims",
        metadata=meta.ObjectMetaArgs(
            name=args.claim_class_name(),
            labels=layout.cluster_labels(args.cluster_name),
            annotations={
                "kubernetes.io/description": "Shared files on GlusterFS, for any access mode",
                **default,
            },
        ),
        provisioner=contract.driver_name(args.namespace),
        parameters=dict(args.claim_parameters) or None,
        allow_volume_expansion=True,
        reclaim_policy="Delete",
        volume_binding_mode="Immediate",
        opts=pulumi.ResourceOptions.merge(
            opts,
            # Its parameters cannot change, and its claims do not need it.
            pulumi.ResourceOptions(replace_on_changes=["parameters"], delete_before_replace=True),
        ),
    )
    return controller, storage_class, declare_team_role(name, args, opts)


def declare_claims_guard(
    name: str, args: GlusterClusterArgs, after: Sequence[pulumi.Resource], opts: pulumi.ResourceOptions
) -> core.ConfigMap:
    """Declares the ConfigMap of the controller's report. It depends on all that claims need, and cannot be
    deleted while the controller lists any in it. So a destroy stops there."""
    listed = f"oldObject.metadata.?annotations[?'{contract.CLAIMS_ANNOTATION}'].orValue('')"
    ways = (
        ". Delete them first; `kubectl gluster claims` lists them. If they are gone and no controller runs:"
        f" kubectl annotate -n {args.namespace} configmap {contract.CLAIMS_NAME}"
        f" {contract.CLAIMS_ANNOTATION}-"
    )
    spec = admission.ValidatingAdmissionPolicySpecArgs(
        failure_policy="Fail",
        match_constraints=matching(
            args.namespace, [rule(["configmaps"], ["DELETE"])], layout.cluster_selector(args.cluster_name)
        ),
        validations=[
            admission.ValidationArgs(
                expression=f"{listed} == ''",
                message_expression=f"'the storage still has the files of ' + {listed} + '{ways}'",
                message="the storage still has provisioned PVCs",
                reason="Forbidden",
            )
        ],
    )
    policy = declare_policy(f"{name}-claims", "claims", args, spec, opts)
    return core.ConfigMap(
        f"{name}-claims",
        metadata=own_metadata(args, contract.CLAIMS_NAME),
        opts=depending(opts, *after, *policy),
    )
