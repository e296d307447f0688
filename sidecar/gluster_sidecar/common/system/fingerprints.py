"""Detects changes on a node's disk without running a gluster command."""

from __future__ import annotations

import os

from .brick_folders import pending_heals
from .disk import usage

FileFingerprint = tuple[str, int, int, int]
"""Name, inode, mtime and size. It changes when the file is modified or recreated."""


def of_file(file: str) -> FileFingerprint | None:
    """Returns the file's fingerprint, or None if the file is missing or inaccessible."""
    try:
        attributes = os.stat(file)
    except OSError:
        return None
    return file, attributes.st_ino, attributes.st_mtime_ns, attributes.st_size


def of_disk(mount: str) -> tuple[object, ...] | None:
    """Fingerprints the disk: whether it is full, its folders with their pending heals, and the files in which
    glusterd stores its peers and volumes. Returns None if they cannot be listed. Reads only the metadata of
    glusterd's files, never their contents (invariant `one-way-to-glusterd`)."""
    store = f"{mount}/glusterd"
    try:
        folders = sorted(os.listdir(mount))
        peers, volumes = sorted(os.listdir(f"{store}/peers")), sorted(os.listdir(f"{store}/vols"))
    except OSError:
        return None
    pending = ((folder, pending_heals(f"{mount}/{folder}")) for folder in folders)
    files = [
        "glusterd.info",
        *(f"peers/{peer}" for peer in peers),
        *(f"vols/{name}/info" for name in volumes),
    ]
    used = usage(mount)
    return (used and used.full, *pending, *(of_file(f"{store}/{file}") for file in files))
