"""The sources of the nodes' disks. Each has one module, and `select_backend` selects it.

A module is imported only if a cluster uses it, because it may need an extra package.
"""

from __future__ import annotations

import importlib.util

import pulumi

from gluster_stack.args import GlusterClusterArgs
from gluster_stack.disks.interface import DiskBackend


def select_backend(args: GlusterClusterArgs) -> DiskBackend:
    """Returns the disk module that the arguments select. Raises RunError if it lacks its package."""
    if args.storage_class:
        from gluster_stack.disks import provided

        return provided
    if importlib.util.find_spec("pulumi_gcp") is None:
        raise pulumi.RunError(
            "storageClass is not set, so the disks are Google's, which need the package pulumi-gcp: add it to"
            " requirements.txt and run `pulumi install`, or set storageClass"
        )
    from gluster_stack.disks import google

    return google
