"""Measures how full a disk is."""

from __future__ import annotations

import os
from typing import Final

from gluster_sidecar.common.model.disk_usage import Usage

KUBELET_FOLDERS: Final = ("/tmp", "/")
"""In the sidecar's container, the first is an emptyDir, and the second is on the disk with the images."""


def usage(mount: str) -> Usage | None:
    """Returns the usage of the disk at `mount`, or None if it cannot be read."""
    try:
        stats = os.statvfs(mount)
    except OSError:
        return None
    used, free = stats.f_blocks - stats.f_bfree, stats.f_bavail
    inodes_used, inodes_free = stats.f_files - stats.f_ffree, stats.f_favail
    is_shared = any(_is_on(stats, folder) for folder in KUBELET_FOLDERS)
    return Usage(used * stats.f_frsize, free * stats.f_frsize, inodes_used, inodes_free, is_shared)


def _is_on(disk: os.statvfs_result, folder: str) -> bool:
    """Compares sizes, because an overlay and a btrfs subvolume have device numbers of their own."""
    try:
        other = os.statvfs(folder)
    except OSError:
        return False
    return other.f_blocks == disk.f_blocks and abs(other.f_bfree - disk.f_bfree) <= disk.f_blocks // 100
