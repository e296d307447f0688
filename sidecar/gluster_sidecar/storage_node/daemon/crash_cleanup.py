"""Cleans up what a power cut left on this node's disk and GlusterFS would misread (invariant
`hands-off-disks`).

GlusterFS creates an entry, sets its GFID, and only then acknowledges it. A power cut between the first two
steps leaves a name without a GFID. No client ever saw it, and its folder can never be healed on this copy
("Invalid argument").
"""

from __future__ import annotations

import contextlib
import logging
import os
import stat
import statistics
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path

from gluster_sidecar.common.gluster.file_times import volume_ctime
from gluster_sidecar.common.gluster.gfid import gfid_at
from gluster_sidecar.common.gluster.pending_index import scan
from gluster_sidecar.common.system.brick_folders import bricks_at
from gluster_sidecar.common.system.long_paths import shortened

from .dirty_marking import MARGIN_SECONDS, changed_at, changed_since

log = logging.getLogger(__name__)


def remove_half_made(disk: Path, since: float) -> int:
    """Removes from all bricks on the disk the empty entries without a GFID that changed after `since`
    (seconds since the epoch). Returns `Unclean.latest`."""
    latest_on_disk, times = 0.0, list[tuple[float, float]]()
    with _as_far_as_it_goes(disk):
        for brick in bricks_at(os.path.realpath(disk)):
            # The latest change may precede this disk's last sync, and still follow that of another copy.
            for path, _ in list(changed_since(brick, since - MARGIN_SECONDS)):
                with contextlib.suppress(FileNotFoundError), shortened(brick + path) as place:
                    on_disk = changed_at(os.lstat(place))
                    latest_on_disk = max(latest_on_disk, on_disk)
                    if stamp := volume_ctime(place):
                        times.append((stamp, on_disk))
                    if path and on_disk >= since and not gfid_at(place) and _remove(place):
                        log.warning("removing %s, which the power cut left half created", brick + path)
    # Without `features.ctime`, the volume has no times.
    return int(1000 * (_latest_stamp(times) if times else latest_on_disk))


def _latest_stamp(times: Sequence[tuple[float, float]]) -> float:
    """Takes each entry's ctime in the volume and on the disk. Ignores stamps that lead the disk's by far more
    than usual: one from an old client with a fast clock would make all copies seem equally recent."""
    usual_lead = max(0.0, statistics.median_low(stamp - on_disk for stamp, on_disk in times))
    return max(stamp for stamp, on_disk in times if stamp - on_disk <= usual_lead + MARGIN_SECONDS)


@contextlib.contextmanager
def _as_far_as_it_goes(disk: Path) -> Iterator[None]:
    """Logs and suppresses OSError: one unreadable folder must not keep the brick from serving the rest."""
    try:
        yield
    except OSError as error:
        log.error("cannot clean up %s after the power cut: %s", disk, error)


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
    """Returns the bricks that this node's brick blames. `clients`: as `glusterd_files.clients`.

    An unreadable index yields none. That affects only the ranking: the marks themselves stay in force.
    """
    own = {brick for brick in clients if brick.startswith(f"{own_host}:")}
    scans = (scan(brick.partition(":")[2]) for brick in own)
    names = {name for scanned in scans if scanned for name in scanned.blamed}
    return frozenset(brick for brick, name in clients.items() if name in names) - own
