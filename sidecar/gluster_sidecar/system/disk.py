"""Measures how full a disk is."""

from __future__ import annotations

import os

from gluster_sidecar.model.disk_usage import Usage


def usage(mount: str) -> Usage | None:
    """Returns the usage of the disk at `mount`, or None if it cannot be read."""
    try:
        stats = os.statvfs(mount)
    except OSError:
        return None
    used, free = stats.f_blocks - stats.f_bfree, stats.f_bavail
    inodes_used, inodes_free = stats.f_files - stats.f_ffree, stats.f_favail
    return Usage(used * stats.f_frsize, free * stats.f_frsize, inodes_used, inodes_free)
