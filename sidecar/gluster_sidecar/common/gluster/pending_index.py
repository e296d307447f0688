"""Reads from a brick's disk which other bricks it blames (invariant `evidence-first`).

AFR marks on each copy of an entry which other copies lack something (`trusted.afr.<client>`: three 32-bit
counters, for data, metadata and entry operations), and keeps the entry in the brick's index until it is
healed (doc/developer-guide/afr-self-heal-daemon.md of GlusterFS). Reading the marks puts no load on other
nodes, and they survive a restart of the reader. Only glusterd's container may read the attributes. So the
daemon writes the result to a file for the sidecar, which maps client names to bricks.
"""

from __future__ import annotations

import errno
import json
import os
import time
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from typing import Final

from gluster_sidecar.common.system.brick_folders import never_ran
from gluster_sidecar.common.system.long_paths import shortened

from .gfid import GFID, MARK, folder_behind, handle_of, leads_to_a_directory

DIRTY: Final = "trusted.afr.dirty"
"""Marks an operation that is in flight, or was at a power cut. It blames no copy."""
INDEX: Final = ".glusterfs/indices/xattrop"
DIRTY_INDEX: Final = ".glusterfs/indices/dirty"
ABANDONED_SECONDS: Final = 15.0
"""An operation marks its entry dirty first, and clears the mark within a second or two of finishing. A dirty
entry untouched for this long was left by a dead client, and it is unknown which copies have the change."""
ANYBODY: Final = "*"
"""The placeholder client name that abandoned dirty entries blame."""

MOST_ENTRIES: Final = 10_000

GetAttributes = Callable[[str], Mapping[str, bytes]]


def attributes(path: str) -> dict[str, bytes]:
    """Returns AFR's marks on the entry with that handle. Raises OSError.

    The handle of a directory is a symbolic link to it. The handle of a symbolic link is the link itself,
    which may point anywhere.
    """
    names = os.listxattr(path, follow_symlinks=False)
    if follow := GFID not in names:
        try:
            names = os.listxattr(path)
        except OSError as error:
            if error.errno != errno.ELOOP or not leads_to_a_directory(path):
                raise
            with shortened(folder_behind(path)) as folder:
                return attributes(folder)
    marks = [name for name in names if name.startswith(MARK) and name != DIRTY]
    return {name: os.getxattr(path, name, follow_symlinks=follow) for name in marks}


@dataclass(frozen=True, slots=True)
class Scan:
    """A summary of the marks on the entries in a brick's index."""

    blamed: frozenset[str] = frozenset()
    """Names of the clients (`data-client-1`) that they blame."""
    entries: frozenset[str] = frozenset()
    """GFIDs of the entries that blame any copy."""


def scan(brick: str, read: GetAttributes = attributes, most: int = MOST_ENTRIES) -> Scan | None:
    """Scans the brick's index; None if it cannot be read completely. `most` limits `Scan.entries`."""
    blamed, blaming = set[str](), set[str]()
    try:
        with os.scandir(f"{brick}/{INDEX}") as entries:
            for entry in entries:
                gfid = entry.name
                if gfid.startswith("xattrop-"):  # the base file that all entries link to
                    continue
                try:
                    found = read(handle_of(brick, gfid))
                except OSError as error:
                    if error.errno != errno.ENOENT:
                        return None
                    continue  # deleted since; the heal daemon takes it out of the index
                names = {name.removeprefix(MARK) for name, counters in found.items() if any(counters)}
                blamed |= names
                if names and len(blaming) < most:
                    blaming.add(gfid)
    except FileNotFoundError:
        return Scan() if never_ran(brick) else None
    except OSError:
        return None
    if _left_dirty(brick):
        blamed.add(ANYBODY)
    return Scan(frozenset(blamed), frozenset(blaming))


def _left_dirty(brick: str) -> bool:
    """Whether a dirty entry is abandoned, judging by its ctime, which every operation updates."""
    try:
        names = os.listdir(f"{brick}/{DIRTY_INDEX}")
    except OSError:
        return False  # none was ever dirty
    for gfid in names:
        try:
            if not gfid.startswith("dirty-"):
                handle = handle_of(brick, gfid)
                follow = leads_to_a_directory(handle)
                quiet = time.time() - os.stat(handle, follow_symlinks=follow).st_ctime  # noqa: TID251
                # The index may still name what has been healed.
                if quiet > ABANDONED_SECONDS and any(os.getxattr(handle, DIRTY, follow_symlinks=follow)):
                    return True
        except OSError:
            continue  # deleted since
    return False


@dataclass(frozen=True, slots=True)
class BlameReport:
    """The daemon's latest report."""

    scanned: float
    """When the scan began, in seconds of `now`."""
    blamed: Mapping[str, tuple[str, frozenset[str]]]
    """By the path of a brick that runs and could be scanned: its process, and the clients it blames."""
    unhealed: Mapping[str, tuple[str, ...]] = field(default_factory=dict)
    """By brick path: the paths of a few entries that have blamed others for `LASTING_SECONDS`."""
    oldest: float | None = None
    """Seconds that the oldest entry on any brick has blamed others; None: there is none."""


def parse_report(text: str) -> BlameReport | None:
    """Returns None if the daemon has not reported yet."""
    if not text:
        return None
    told = json.loads(text)
    return BlameReport(
        told["scanned"],
        {path: (process, frozenset(names)) for path, (process, names) in told["blamed"].items()},
        {path: tuple(names) for path, names in told["unhealed"].items()},
        told.get("oldest"),
    )
