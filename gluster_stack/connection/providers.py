"""The Kubernetes provider as this stack needs it."""

from __future__ import annotations

import pulumi
import pulumi_kubernetes as kubernetes

from gluster_stack.connection.target import NAMESPACE, Target, is_secret


def kubernetes_provider(
    name: str,
    context: str | None = None,
    opts: pulumi.ResourceOptions | None = None,
    *,
    kubeconfig: pulumi.Input[str] | None = None,
) -> kubernetes.Provider:
    """Returns a provider for the cluster of `context`. What is not given comes from the stack's settings
    `kubernetes:context`, `kubernetes:cluster` and `kubernetes:kubeconfig`, and then from kubectl's rules.

    `kubeconfig` is the content of a kubeconfig file, for a cluster that the same program creates. With it,
    the stack's settings do not apply.
    """
    target = Target.of(context) if kubeconfig is None else Target(context)
    if kubeconfig is None:
        # Never None: the SDK would then write the value of $KUBECONFIG into the state.
        hidden = is_secret(f"{NAMESPACE}:kubeconfig")
        kubeconfig = pulumi.Output.secret(target.kubeconfig) if hidden else target.kubeconfig
    return kubernetes.Provider(
        name,
        context=target.context,
        cluster=target.cluster,
        kubeconfig=kubeconfig,
        # Without it each change would replace the plan and the settled object (examples/README.md).
        enable_config_map_mutable=True,
        # A stack stays on its cluster. A regenerated kubeconfig or a renamed context must not replace the
        # provider, and with it everything that holds data.
        cluster_identifier=f"{pulumi.get_project()}/{pulumi.get_stack()}",
        opts=opts,
    )
