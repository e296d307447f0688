"""Reads a brick of a set that is left. Follows no link, and raises OSError."""

from __future__ import annotations

import errno
import os
import stat
from collections import deque
from collections.abc import Iterator, Mapping
from concurrent.futures import Future, ThreadPoolExecutor
from pathlib import Path
from typing import Final

from gluster_sidecar.claims.copies.engine import files
from gluster_sidecar.claims.store import folder_notes, homes, records, tree
from gluster_sidecar.common.formats.recovery import Survivors
from gluster_sidecar.common.gluster.file_times import volume_ctime
from gluster_sidecar.common.system.brick_files import is_link_file
from gluster_sidecar.contract.claims import FOLDER, State

THREADS: Final = 8
_ACLS: Final = frozenset({"system.posix_acl_access", "system.posix_acl_default"})


def _walk(top: Path, *, is_root: bool, hidden: str = "") -> Iterator[tree.Listing[os.stat_result]]:
    for listing in tree.walk(top, lambda entry: entry.stat(follow_symlinks=False)):
        if is_root and not listing.names:
            listing.folders[:] = [
                name for name in listing.folders if name != hidden and not _is_internal(name)
            ]
        yield listing


def _is_internal(name: str) -> bool:
    return name == ".glusterfs" or name.startswith(".glusterfs-anonymous-inode")


def _link_files(listing: tree.Listing[os.stat_result]) -> list[str]:
    return [name for name, file in listing.files.items() if is_link_file(file)]


def _changed(path: str) -> float:
    return volume_ctime(path) or os.lstat(path).st_ctime


def count(brick: Path, folder: str, backed_up: float = 0.0, until: float | None = None) -> Survivors:
    """Counts what the brick has of a PVC. Changes after `until` are the recovery's own."""
    total = length = newer = newer_length = 0
    latest = 0.0
    with tree.unless_gone(), tree.opened(brick, tuple(filter(None, folder.split("/")))):
        for listing in _walk(brick / folder, is_root=not folder, hidden=FOLDER):
            for name in (*listing.files, *listing.folders):
                with tree.unless_gone():
                    changed = _changed(f"{tree.path_of(listing.handle)}/{name}")
                    if until is not None and changed > until:
                        changed = 0.0
                    latest = max(latest, changed)
                    if (file := listing.files.get(name)) and not is_link_file(file):
                        total, length = total + 1, length + file.st_size
                        if changed > backed_up:
                            newer, newer_length = newer + 1, newer_length + file.st_size
    return Survivors(total, latest, length, newer, newer_length)


def spared(brick: Path) -> frozenset[str]:
    """Returns the IDs of the folders whose home is this brick's replica set."""
    with tree.unless_gone(), tree.opened(brick, (FOLDER,), os.O_RDONLY) as shelf:
        names = filter(records.ID.fullmatch, os.listdir(shelf))
        return frozenset(name for name in names if _is_whole(brick / FOLDER / name))
    return frozenset()


def _is_whole(folder: Path) -> bool:
    """An unfinished copy may have lost its source. A deleted snapshot may still be shown by a PVC."""
    with tree.unless_gone():
        is_finished = any(any(folder.glob(f".record.{state}*")) for state in {*State} - {State.CREATING})
        return is_finished and _is_home(folder) and not folder_notes.rebuilt(folder)
    return False


def _is_home(folder: Path) -> bool:
    return homes.MARK in os.listxattr(folder, follow_symlinks=False)


def spread_folders(brick: Path, mount: Path) -> None:
    """Gives the empty sets the spread folders of this brick. A listing takes each folder from one set only,
    so until then it omits folders that still have files."""
    running = deque[Future[None]]()
    with ThreadPoolExecutor(THREADS) as pool:
        for listing in _walk(brick, is_root=True):
            if listing.names == (FOLDER,):
                listing.folders[:] = [name for name in listing.folders if not _is_home(brick / FOLDER / name)]
            attributes, xattrs = os.fstat(listing.handle), files.xattrs_of(listing.handle)
            running.append(pool.submit(_spread, mount, listing, attributes, xattrs))
            if len(running) > 4 * THREADS or listing.folders:  # a folder before those in it
                while running:
                    running.popleft().result()
        for rest in running:
            rest.result()


def _spread(
    mount: Path, listing: tree.Listing[os.stat_result], wanted: os.stat_result, xattrs: Mapping[str, bytes]
) -> None:
    """DHT creates a folder that it looks up, and removes a link file whose target is gone."""
    with tree.unless_gone(), tree.opened(mount, listing.names, os.O_RDONLY) as folder:
        for name in _link_files(listing):
            with tree.unless_gone():
                os.stat(name, dir_fd=folder, follow_symlinks=False)
        # The set that DHT takes the attributes from may be an empty one.
        os.chown(folder, wanted.st_uid, wanted.st_gid)
        for inherited in _ACLS.difference(xattrs):
            try:
                os.removexattr(folder, inherited)
            except OSError as error:
                if error.errno != errno.ENODATA:
                    raise
        for key, value in xattrs.items():
            os.setxattr(folder, key, value)
        os.chmod(folder, stat.S_IMODE(wanted.st_mode))
        os.fsync(folder)
