"""Declares the resources of a storage cluster in Pulumi. The sidecars operate the cluster."""

from gluster_stack.args import ClusterReference, GlusterClaimArgs, GlusterClusterArgs
from gluster_stack.claim import GlusterClaim
from gluster_stack.cluster import GlusterCluster
from gluster_stack.providers import kubernetes_provider

__all__ = [
    "ClusterReference",
    "GlusterClaim",
    "GlusterClaimArgs",
    "GlusterCluster",
    "GlusterClusterArgs",
    "kubernetes_provider",
]
