"""Helpers for ValidatingAdmissionPolicy, which every cluster has since Kubernetes 1.30."""

from __future__ import annotations

from typing import Final

import pulumi
from pulumi_kubernetes.admissionregistration import v1 as admission
from pulumi_kubernetes.meta import v1 as meta

from gluster_stack import layout
from gluster_stack.args import GlusterClusterArgs
from gluster_stack.resources.common import depending

METADATA: Final = ("metadata.?labels", "metadata.?ownerReferences", "metadata.?finalizers")


def declare_policy(
    resource: str,
    purpose: str,
    args: GlusterClusterArgs,
    spec: admission.ValidatingAdmissionPolicySpecArgs,
    opts: pulumi.ResourceOptions,
) -> tuple[pulumi.Resource, ...]:
    """Declares a policy and its binding, which are named after their `purpose`."""
    name = layout.cluster_wide(args.namespace, purpose)
    metadata = meta.ObjectMetaArgs(name=name, labels=layout.cluster_labels(args.cluster_name))
    policy = admission.ValidatingAdmissionPolicy(resource, metadata=metadata, spec=spec, opts=opts)
    binding = admission.ValidatingAdmissionPolicyBinding(
        resource,
        metadata=metadata,
        spec=admission.ValidatingAdmissionPolicyBindingSpecArgs(
            policy_name=name, validation_actions=["Deny"]
        ),
        opts=depending(opts, policy),
    )
    return policy, binding


def matching(
    namespace: str | None,
    rules: list[admission.NamedRuleWithOperationsArgs],
    labels: dict[str, str] | None = None,
) -> admission.MatchResourcesArgs:
    """Matches these requests in one namespace or in all, for objects with these labels.

    It states the defaults too. The API server compares this field as a whole, so an `up` that adopts the
    policy would conflict with the stored one.
    """
    return admission.MatchResourcesArgs(
        resource_rules=rules,
        match_policy="Equivalent",
        namespace_selector=meta.LabelSelectorArgs(
            match_labels={"kubernetes.io/metadata.name": namespace} if namespace else None
        ),
        object_selector=meta.LabelSelectorArgs(match_labels=labels),
    )


def rule(
    resources: list[str], operations: list[str], scope: str = "Namespaced", group: str = ""
) -> admission.NamedRuleWithOperationsArgs:
    """Returns a rule that matches requests for resources of an API group, by default the core."""
    return admission.NamedRuleWithOperationsArgs(
        api_groups=[group],
        api_versions=["v1"],
        operations=operations,
        resources=resources,
        scope=scope,
    )


def by_accounts(namespace: str, *accounts: str) -> list[admission.MatchConditionArgs]:
    users = [f"system:serviceaccount:{namespace}:{account}" for account in accounts]
    return [
        admission.MatchConditionArgs(
            name="by-its-account", expression=f"request.userInfo.username in {users}"
        )
    ]


def require(resources: list[str], condition: str, message: str) -> admission.ValidationArgs:
    expression = f"!(request.resource.resource in {resources}) || ({condition})"
    return admission.ValidationArgs(expression=expression, message=message, reason="Forbidden")


def unchanged(*fields: str) -> str:
    return " && ".join(f"object.{field} == oldObject.{field}" for field in fields)


def only_annotations(keys: list[str], *fields: str) -> str:
    """Whether an update changes no other annotation, and none of these fields."""
    same = unchanged("metadata.?annotations[?key]")
    others = (
        f"{which}.metadata.?annotations.orValue({{}}).all(key, key in {keys} || {same})"
        for which in ("object", "oldObject")
    )
    return " && ".join((unchanged(*fields, *METADATA), *others))
