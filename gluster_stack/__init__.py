"""Declares the resources of a storage cluster in Pulumi. The sidecars operate the cluster."""

from gluster_stack import _checkout  # noqa: F401

# isort: split
from gluster_sidecar import __version__

from gluster_stack.args import RELEASED_IMAGE, ClusterReference, GlusterClaimArgs, GlusterClusterArgs
from gluster_stack.claim import GlusterClaim
from gluster_stack.cluster import GlusterCluster
from gluster_stack.connection.placement import read_placements
from gluster_stack.connection.providers import kubernetes_provider
from gluster_stack.connection.upgrade_path import check_upgrade
from gluster_stack.program import deploy

__all__ = [
    "RELEASED_IMAGE",
    "ClusterReference",
    "GlusterClaim",
    "GlusterClaimArgs",
    "GlusterCluster",
    "GlusterClusterArgs",
    "__version__",
    "check_upgrade",
    "deploy",
    "kubernetes_provider",
    "read_placements",
]
