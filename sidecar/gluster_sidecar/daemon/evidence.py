"""Reads from a brick's disk which other bricks it blames: the evidence of law 3.

AFR marks on each copy of an entry which other copies lack something (`trusted.afr.<client>`: three 32-bit
counters, for data, metadata and entry operations), and keeps the entry in the brick's index until it is
healed (doc/developer-guide/afr-self-heal-daemon.md of GlusterFS). Reading the marks puts no load on other
nodes, and they survive a restart of the reader. Only glusterd's container may read the attributes. So the
daemon writes the result to a file for the sidecar, which maps client names to bricks.
"""

from __future__ import annotations

import errno
import json
import logging
import os
import threading
import time
from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import Final

from gluster_sidecar.errors import ActionError
from gluster_sidecar.model import Blame, Brick, Cluster, Volume
from gluster_sidecar.world.clock import now
from gluster_sidecar.world.disk import never_ran
from gluster_sidecar.world.entries import GFID, MARK, handle_of, leads_to_a_directory, path_of
from gluster_sidecar.world.run_files import BLAMES_FILE, put

log = logging.getLogger(__name__)

DIRTY: Final = "trusted.afr.dirty"
"""Marks an operation that is in flight, or was at a power cut. It blames no copy."""
INDEX: Final = ".glusterfs/indices/xattrop"
DIRTY_INDEX: Final = ".glusterfs/indices/dirty"
REST: Final = 20
"""The pause after a scan is this many times its CPU time, so that scans use at most 5 % of a core."""
LEAST_REST: Final = 1.0
MOST_REST: Final = 60.0
"""Seconds. A brick that was restarted waits for the next scan."""
ABANDONED_SECONDS: Final = 15.0
"""An operation marks its entry dirty first, and clears the mark within a second or two of finishing. A dirty
entry untouched for this long was left by a dead client, and it is unknown which copies have the change."""
ANYBODY: Final = "*"
"""The placeholder client name that abandoned dirty entries blame."""

MOST_ENTRIES: Final = 10_000
NAMED: Final = 3
LASTING_SECONDS: Final = 120.0
"""Entries that blame others for this long are reported by path. Most are healed within seconds."""

GetAttributes = Callable[[str], Mapping[str, bytes]]
Volfile = Callable[[str], str]
"""The client's volume file of a volume. Raises ActionError."""


def attributes(path: str) -> dict[str, bytes]:
    """Returns AFR's marks on the entry with that handle. Raises OSError.

    The handle of a directory is a symbolic link to it. The handle of a symbolic link is the link itself,
    which may point anywhere.
    """
    names = os.listxattr(path, follow_symlinks=False)
    if follow := GFID not in names:
        names = os.listxattr(path)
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
class Told:
    """The daemon's latest report."""

    scanned: float
    """When the scan began, in seconds of `now`."""
    blamed: Mapping[str, tuple[str, frozenset[str]]]
    """By the path of a brick that runs and could be scanned: its process, and the clients it blames."""
    unhealed: Mapping[str, tuple[str, ...]] = field(default_factory=dict)
    """By brick path: the paths of a few entries that have blamed others for `LASTING_SECONDS`."""
    oldest: float | None = None
    """Seconds that the oldest entry on any brick has blamed others; None: there is none."""


@dataclass(slots=True)
class Teller:
    """The daemon's half: scans the bricks that run, and writes what it found."""

    bricks: Callable[[], Iterable[str]]
    """Returns `PROCESS PATH` for each running brick."""
    file: Path = Path(BLAMES_FILE)
    clock: Callable[[], float] = now
    oldest: float | None = None
    """Since when the oldest entry on any brick has blamed others; None: there is none."""
    _since: dict[str, dict[str, float]] = field(default_factory=dict)
    """By brick: entries that blame others, and since when each scan has found them."""

    def run(self, stop: threading.Event) -> None:
        while not stop.is_set():
            began = time.thread_time()
            try:
                self.tell()
            except OSError as error:
                log.error("what the bricks blame cannot be told: %s", error)
            stop.wait(min(max(LEAST_REST, REST * (time.thread_time() - began)), MOST_REST))

    def tell(self) -> None:
        """Writes the fields of `Told` for each brick that could be scanned."""
        began, found = self.clock(), dict[str, tuple[str, list[str]]]()
        unhealed = dict[str, list[str]]()
        for line in self.bricks():
            process, _, path = line.partition(" ")
            if (scanned := scan(path)) is not None:
                found[path] = process, sorted(scanned.blamed)
                unhealed[path] = [path_of(path, gfid) for gfid in self._lasting(path, scanned, began)]
        self.oldest = min((at for path in found for at in self._since[path].values()), default=None)
        oldest = None if self.oldest is None else round(began - self.oldest, 1)
        told = {"scanned": began, "blamed": found, "unhealed": unhealed, "oldest": oldest}
        put(self.file, json.dumps(told))

    def _lasting(self, brick: str, scanned: Scan, at: float) -> list[str]:
        before = self._since.get(brick, {})
        self._since[brick] = {gfid: before.get(gfid, at) for gfid in scanned.entries}
        by_age = sorted((since, gfid) for gfid, since in self._since[brick].items())
        return [gfid for since, gfid in by_age[:NAMED] if at - since >= LASTING_SECONDS]


def parse_told(text: str) -> Told | None:
    """Returns None if the daemon has not reported yet."""
    if not text:
        return None
    told = json.loads(text)
    return Told(
        told["scanned"],
        {path: (process, frozenset(names)) for path, (process, names) in told["blamed"].items()},
        {path: tuple(names) for path, names in told["unhealed"].items()},
        told.get("oldest"),
    )


def clients(volfile: str) -> dict[str, str]:
    """Parses a client volume file into bricks (`host:path`) by client name."""
    found, name, options = dict[str, str](), "", dict[str, str]()
    for line in volfile.splitlines():
        match line.split():
            case ["volume", word]:
                name, options = word, {}
            case ["option", key, value]:
                options[key] = value
            case ["end-volume"] if {"remote-host", "remote-subvolume"} <= options.keys():
                found[name] = f"{options['remote-host']}:{options['remote-subvolume']}"
    return found


@dataclass(slots=True)
class Names:
    """Caches the volume's client names, and fetches them again when its bricks change."""

    _of: list[str] = field(default_factory=list)
    _known: Mapping[str, str] = field(default_factory=dict)

    def of(self, volume: Volume, volfile: Volfile) -> Mapping[str, str]:
        """Returns bricks by client name; empty while glusterd does not report them."""
        bricks = [brick.id for brick in volume.bricks]
        if bricks != self._of:
            try:
                known = clients(volfile(volume.name))
            except ActionError as error:
                log.info("the clients' names are not known yet: %s", error)
                return {}
            if set(known.values()) != set(bricks):
                return {}  # the volume changed between the two queries
            self._of, self._known = bricks, known
        return self._known


@dataclass(slots=True)
class Blames:
    """The sidecar's half: determines which other bricks of its set this node's brick blames."""

    _names: Names = field(default_factory=Names)
    _met: dict[str, tuple[str, float]] = field(default_factory=dict)
    """By brick of the set: its process, and when this sidecar first saw that process (`now`)."""

    def of(self, cluster: Cluster, told: Told | None, volfile: Volfile) -> dict[str, Blame] | None:
        """Returns the blame for each other brick, omitting unknown ones. Returns None while this brick is
        down: its last report then stands.

        Only a scan that began after the other brick's process was known to run can clear that brick. So a
        brick that has just returned is judged by the current marks, not by those from when it went down.
        """
        volume = cluster.pool.volume if cluster.pool else None
        mine = volume.bricks_of(cluster.host(cluster.me)) if volume and not cluster.outcast else ()
        own_set = volume.set_of(mine[0]) if volume and mine else ()
        self._met = {brick.id: self._meet(cluster, brick) for brick in own_set}
        if volume is None or not mine or mine[0].path not in cluster.own.processes:
            return None
        if told is None:
            return {}
        process, blamed = told.blamed.get(mine[0].path, ("", frozenset[str]()))
        if process != cluster.own.processes[mine[0].path]:
            return {}
        me = cluster.members.get(cluster.me)
        before = me.blames if me else {}
        clients = {brick: name for name, brick in self._names.of(volume, volfile).items()}
        found = dict[str, Blame]()
        for other in own_set:
            its, since = self._met[other.id]
            if other == mine[0] or other.id not in clients:
                continue
            cleared = before.get(other.id) == Blame(its, blamed=False)
            # A dead client's dirty write reached all bricks that were up; one started since may lack it.
            if clients[other.id] in blamed or (ANYBODY in blamed and not cleared):
                found[other.id] = Blame(its, blamed=True)
            elif told.scanned > since:
                found[other.id] = Blame(its, blamed=False)
            elif other.id in before:
                found[other.id] = before[other.id]
        return found

    def _meet(self, cluster: Cluster, brick: Brick) -> tuple[str, float]:
        member = cluster.holder(brick)
        process = member.process if member and member.brick == brick.id else ""
        before = self._met.get(brick.id)
        return before if before and before[0] == process else (process, now())
