"""Finds the entries of a brick through their GFID handles."""

from __future__ import annotations

import errno
import os
import re
import uuid
from typing import Final

from gluster_sidecar.common.system.long_paths import is_long, shortened

GFID: Final = "trusted.gfid"
MARK: Final = "trusted.afr."
"""The prefix of the marks with which copies blame each other (`gluster.pending_index`)."""
ELSEWHERE: Final = "trusted.glusterfs.dht.linkto"
"""Marks a DHT link file: an empty file that points to the file of the same name in another set."""
GFID_TO_PATH: Final = "trusted.gfid2path."
_INTERNAL: Final = ("/.glusterfs/", "/.glusterfs-anonymous-inode", "/.landfill/")
"""The GFID handles, and the folders where a heal sets entries aside (`afr_is_private_directory`)."""
_OF_A_DIRECTORY: Final = re.compile(r"\.\./\.\./(\.\.$|[0-9a-f]{2}/[0-9a-f]{2}/[^/]+/.)")


def is_internal(path: str) -> bool:
    """Whether a volume path belongs to GlusterFS. Each brick has its own such entries, and no heal copies
    them.

    >>> [is_internal(path) for path in ("/.glusterfs/00", "/.glusterfs-anonymous-inode-1/a", "/.glusterfs2")]
    [True, True, False]
    """
    return f"{path}/".startswith(_INTERNAL)


def gfid_at(place: str) -> str:
    """Returns the GFID of the entry at a path on the disk; empty if it has none."""
    try:
        with shortened(place) as short:
            return str(uuid.UUID(bytes=os.getxattr(short, GFID, follow_symlinks=False)))
    except (OSError, ValueError):
        return ""


def handle_of(brick: str, gfid: str) -> str:
    return f"{brick}/.glusterfs/{gfid[:2]}/{gfid[2:4]}/{gfid}"


def leads_to_a_directory(handle: str) -> bool:
    """Whether the handle is a directory's: a link through its parent's handle, unlike a user's symlink."""
    return os.path.islink(handle) and _OF_A_DIRECTORY.match(os.readlink(handle)) is not None


def folder_behind(handle: str) -> str:
    """Returns the path on the disk to which a directory's handle leads, at any depth. Raises OSError.

    Each level is a link, of which the kernel follows only 40.
    """
    names = dict[str, str]()
    while leads_to_a_directory(handle):
        if handle in names:
            raise OSError(errno.ELOOP, os.strerror(errno.ELOOP), handle)
        parent, names[handle] = os.path.split(os.readlink(handle))
        handle = os.path.normpath(f"{os.path.dirname(handle)}/{parent}")
    place = os.path.normpath(os.path.join(handle, *reversed(names.values())))
    return place if is_long(place) else os.path.realpath(place)


def path_of(brick: str, gfid: str) -> str:
    """Returns the volume path of the entry with that GFID, or `<gfid:...>` if it cannot be resolved.

    A directory's handle links to it. A file stores its parent's GFID and its own name in an attribute
    (`storage.gfid2path`, on by default).
    """
    handle = handle_of(brick, gfid)
    try:
        if leads_to_a_directory(handle):
            return "/" + os.path.relpath(os.path.realpath(handle), os.path.realpath(brick)).removeprefix(".")
        name = next(n for n in os.listxattr(handle, follow_symlinks=False) if n.startswith(GFID_TO_PATH))
        parent, _, leaf = os.getxattr(handle, name, follow_symlinks=False).decode().partition("/")
    except (OSError, StopIteration, UnicodeDecodeError):
        return f"<gfid:{gfid}>"
    return f"{path_of(brick, parent).rstrip('/')}/{leaf}"
