"""Cleans up what a power cut left on this node's disk and GlusterFS would misread (law 5).

- GlusterFS creates an entry, sets its GFID, and only then acknowledges it. A power cut between the first two
  steps leaves a name without a GFID. No client ever saw it, and its folder could never be healed on this copy
  (seen on 11.1: "Invalid argument").
- GlusterFS clears a mark once another copy is healed. If a power cut undoes that, this copy blames one that
  is in sync, and files end up in split-brain (seen on xfs, which delays writes for half a minute).
"""

from __future__ import annotations

import contextlib
import logging
import os
import stat
from collections.abc import Collection, Iterator, Mapping
from pathlib import Path

from gluster_sidecar.world.disk import bricks_at
from gluster_sidecar.world.entries import MARK, gfid_at, handle_of, leads_to_a_directory

from .evidence import DIRTY_INDEX, INDEX, scan
from .marking import changed_at, changed_since

log = logging.getLogger(__name__)


def remove_half_made(disk: Path, since: float) -> int:
    """Removes from all bricks on the disk the empty entries without a GFID that changed after `since`
    (seconds since the epoch). Returns the time of the latest change, in milliseconds since the epoch."""
    latest = 0.0
    with _as_far_as_it_goes(disk):
        for brick in bricks_at(str(disk)):
            for path, _ in list(changed_since(brick, since)):
                place = brick + path
                with contextlib.suppress(FileNotFoundError):
                    latest = max(latest, changed_at(os.lstat(place)))
                    if path and not gfid_at(place) and _remove(place):
                        log.warning("%s was being created when power went, and is removed", place)
    return int(1000 * latest)


@contextlib.contextmanager
def _as_far_as_it_goes(disk: Path) -> Iterator[None]:
    """Logs and suppresses OSError: one unreadable folder must not keep the brick from serving the rest."""
    try:
        yield
    except OSError as error:
        log.error("%s is not put in order after the power cut: %s", disk, error)


def _remove(place: str) -> bool:
    """Removes the entry if it holds no data. Returns whether it was removed."""
    seen = os.lstat(place)
    if stat.S_ISDIR(seen.st_mode):
        if os.listdir(place):
            return False
        os.rmdir(place)
    elif stat.S_ISREG(seen.st_mode) and seen.st_size:
        return False
    else:
        os.unlink(place)
    return True


def blamed_bricks(clients: Mapping[str, str], own_host: str) -> frozenset[str]:
    """Returns the bricks that this node's brick blames. `clients`: as `glusterd_files.clients`."""
    own = {brick for brick in clients if brick.startswith(f"{own_host}:")}
    scans = (scan(brick.partition(":")[2]) for brick in own)
    names = {name for scanned in scans if scanned for name in scanned.blamed}
    return frozenset(brick for brick, name in clients.items() if name in names) - own


def withdraw_marks(disk: Path, since: float, spared: Collection[str]) -> None:
    """Removes AFR's marks from the bricks on the disk, except those against the clients in `spared`.

    Call it only if the other copies are known to be right.
    """
    with _as_far_as_it_goes(disk):
        for brick in bricks_at(str(disk)):
            listed = {name for folder in (INDEX, DIRTY_INDEX) for name in _names(f"{brick}/{folder}")}
            handles = [
                handle_of(brick, gfid) for gfid in listed if not gfid.startswith(("xattrop-", "dirty-"))
            ]
            places = {os.path.realpath(one) if leads_to_a_directory(one) else one for one in handles}
            places |= {brick + path for path, _ in changed_since(brick, since)}
            count = 0
            for place in places:
                with contextlib.suppress(FileNotFoundError):
                    count += _withdraw(place, spared)
            log.warning("%s blamed other copies for %d entries before the cut: withdrawn", brick, count)


def _names(folder: str) -> list[str]:
    try:
        return os.listdir(folder)
    except FileNotFoundError:
        return []


def _withdraw(place: str, spared: Collection[str]) -> bool:
    """Removes the entry's marks, except those against `spared`. Returns whether it removed any."""
    marks = [name for name in os.listxattr(place, follow_symlinks=False) if name.startswith(MARK)]
    marks = [mark for mark in marks if mark.removeprefix(MARK) not in spared]
    blames = [mark for mark in marks if any(os.getxattr(place, mark, follow_symlinks=False))]
    for mark in blames:
        os.removexattr(place, mark, follow_symlinks=False)
    return bool(blames)
