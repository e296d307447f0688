"""Reads attributes and ACLs as a new client sees them."""

import os

from tests.simulation.pool import host

ACCESS, DEFAULT = "system.posix_acl_access", "system.posix_acl_default"


def with_acls(pool, client):
    """Returns a new mount, which has nothing cached."""
    pool.shell(client, f"umount -l /acl; mkdir -p /acl && mount -t glusterfs -o acl {host(1)}:/data /acl")
    return pool.files(client) / "acl"


def attributes(path):
    status = path.lstat()
    xattrs = {key: os.getxattr(path, key) for key in os.listxattr(path) if "glusterfs" not in key}
    return status.st_mode, status.st_uid, status.st_atime_ns, status.st_mtime_ns, xattrs
