"""Where clients find the volume: one Service, and behind it the members with a running brick."""

from __future__ import annotations

from typing import Final

import pulumi
from gluster_sidecar.contract import DOMAIN, endpoint_slice_name
from pulumi_kubernetes.core import v1 as core
from pulumi_kubernetes.discovery import v1 as discovery

from gluster_stack import layout
from gluster_stack.args import GlusterClusterArgs
from gluster_stack.resources.common import depending, own_metadata

_PORT_NAME = "glusterfs"

IPV4_ONLY: Final = "storage nodes need IPv4, or dual stack with IPv4 first"


def declare_client_entry(
    name: str, args: GlusterClusterArgs, opts: pulumi.ResourceOptions
) -> tuple[core.Service, discovery.EndpointSlice, core.Endpoints]:
    """The Service, its EndpointSlice, and the same addresses as Endpoints."""
    service = core.Service(
        f"{name}-clients",
        metadata=own_metadata(args, args.cluster_name),
        # No selector: a Ready pod may not serve the volume yet, so the sidecars set the endpoints.
        spec=core.ServiceSpecArgs(
            cluster_ip="None",
            ports=[core.ServicePortArgs(name=_PORT_NAME, port=args.cluster_port, protocol="TCP")],
        ),
        opts=opts,
    )
    slice_labels = {
        "kubernetes.io/service-name": args.cluster_name,
        # Keeps Kubernetes' own controllers away from it.
        "endpointslice.kubernetes.io/managed-by": DOMAIN,
    }
    members = discovery.EndpointSlice(
        f"{name}-clients",
        metadata=own_metadata(
            args,
            endpoint_slice_name(args.cluster_name),
            slice_labels,
            # Another field manager always owns the endpoints. Without this, Pulumi could not adopt a slice
            # that is missing from its state.
            annotations={"pulumi.com/patchForce": "true"},
        ),
        address_type="IPv4",
        endpoints=[],
        ports=[discovery.EndpointPortArgs(name=_PORT_NAME, port=args.cluster_port, protocol="TCP")],
        opts=pulumi.ResourceOptions.merge(
            opts,
            pulumi.ResourceOptions(
                depends_on=[service], ignore_changes=["endpoints", *layout.app_label_paths()]
            ),
        ),
    )
    # kube-dns, the default of GKE Standard, reads no EndpointSlices.
    for_kube_dns = core.Endpoints(
        f"{name}-endpoints",
        metadata=own_metadata(
            args,
            args.cluster_name,
            # Kubernetes would mirror them into a second slice, which lacks the annotations for the clients.
            labels={"endpointslice.kubernetes.io/skip-mirror": "true"},
        ),
        opts=depending(opts, service),
    )
    return service, members, for_kube_dns


def on_ipv4(service: core.Service, then: pulumi.Output[pulumi.Resource]) -> pulumi.Output[pulumi.Resource]:
    """Returns the dependency `then`, which fails in a cluster that is IPv6-only or IPv6-first.

    The API server gives a Service the cluster's first family as its own first.
    """

    def check(spec: core.outputs.ServiceSpec | None) -> pulumi.Output[pulumi.Resource]:
        if spec and spec.ip_families and spec.ip_families[0] == "IPv6":
            raise pulumi.RunError(
                f"the first IP family of this Kubernetes cluster is IPv6, but {IPV4_ONLY}. No disk was"
                " created: run `pulumi destroy`, and choose another cluster"
            )
        return then

    return service.spec.apply(check)
