"""Reads and repairs glusterd's store. Files that block its start are set aside, and the peers resend them.

glusterd starts only if it can read all these files and knows a peer for each brick. A power cut leaves files
half written or empty, and a glusterd that exits while it rejoins the pool may know the volume but not all
peers. A restart does not repair that. The manual fix removes everything but glusterd.info
(gluster's guide, "Resolving Peer Rejected"). This module removes nothing, and moves only the offending files.
"""

from __future__ import annotations

import logging
import shutil
from pathlib import Path
from typing import Final

from gluster_sidecar.common.system.atomic import atomic_write

log = logging.getLogger(__name__)

ASIDE: Final = "set-aside"
"""A folder in glusterd's store. It holds the latest version of each file that was set aside."""
WRITTEN_FOR: Final = "glusterd.upgrade"
"""The file in which glusterd records the version for which it wrote its volume files. If it is missing at
startup, glusterd regenerates them (glusterd.c, `init`)."""
BOTH_ASKED: Final = frozenset({"state=5", "state=10"})
IN_CLUSTER: Final = "state=3"
"""Lines of a peer's file (`REQ_SENT_RCVD`, `CONNECTED_ACCEPTED` and `BEFRIENDED` in glusterd-sm.h)."""


def renew_volume_files(state: Path) -> None:
    """Makes glusterd regenerate the volume files from its store at its next start. Raises OSError.

    glusterd syncs its store, but not these files. On xfs, a power cut within half a minute of a volume change
    leaves them empty on all nodes at once, and then no brick starts.
    """
    (state / WRITTEN_FOR).unlink(missing_ok=True)


def clients(state: Path, volume: str) -> dict[str, str]:
    """Returns the client name of each brick (`host:path`) of a volume, as used in AFR's marks.

    Reads glusterd's store, because the names are needed before glusterd runs.
    """
    told = [_read(file) for file in (state / "vols" / volume / "bricks").glob("*")]
    return {f"{one.get('hostname')}:{one.get('path')}": one["brick-id"] for one in told if "brick-id" in one}


def is_arbiter(state: Path, volume: str, host: str) -> bool:
    """Whether that node's brick is an arbiter: the last of its set, without file contents."""
    info = _read(state / "vols" / volume / "info")
    has_arbiters = info.get("arbiter_count", "0") != "0"
    return has_arbiters and any(one[-1].startswith(f"{host}:") for one in _replica_sets(info))


def clients_of_set(state: Path, volume: str, host: str) -> list[str]:
    """Returns the client names of the bricks in that node's replica set."""
    folder = state / "vols" / volume
    sets = _replica_sets(_read(folder / "info"))
    own = [brick for one in sets if any(each.startswith(f"{host}:") for each in one) for brick in one]
    return [name for brick in own if (name := _read(folder / "bricks" / brick).get("brick-id"))]


def _replica_sets(info: dict[str, str]) -> list[list[str]]:
    """Returns the names of the bricks' files, set by set."""
    sets, replica = dict[int, list[str]](), int(info.get("replica_count") or 3)
    for key, brick in info.items():
        if key.startswith("brick-"):
            sets.setdefault(int(key.removeprefix("brick-")) // replica, []).append(brick)
    return [*sets.values()]


def set_aside_unreadable(state: Path, own_host: str) -> list[str]:
    """Moves aside the files that keep glusterd from starting. Returns their paths relative to `state`.

    Does nothing without a readable peer that can resend them: what may be the only copy stays for an
    operator. `own_host` is the node's name in the pool. Raises OSError.
    """
    peers = {file: _peer_host(file) for file in sorted((state / "peers").glob("*"))}
    hosts = {host for host in peers.values() if host}
    if not hosts:
        return []
    volumes = sorted(path for path in (state / "vols").glob("*") if path.is_dir())
    unreadable = [file for file, host in peers.items() if not host]
    unreadable += [volume for volume in volumes if not _readable(volume, hosts | {own_host})]
    for path in unreadable:
        _move(path, state / ASIDE / path.relative_to(state))
    return [str(path.relative_to(state)) for path in unreadable]


def set_aside_obsolete(state: Path, volume: str, obsolete: Path) -> None:
    """Moves aside the volume of a disk that returns after its set was recovered. Its version may be the
    higher one, and the peers would adopt it. Raises OSError."""
    if obsolete.exists() and (bricks := clients(state, volume).keys() & obsolete.read_text().split()):
        _move(state / "vols" / volume, state / ASIDE / "obsolete" / volume)
        log.warning("%s was given up in a recovery: its files stay, and are not served", min(bricks))


def _peer_host(file: Path) -> str:
    told = _read(file)
    return told.get("hostname1", "") if told.get("uuid") else ""


def _readable(volume: Path, hosts: set[str]) -> bool:
    """Whether glusterd 11.1 can load the volume. Found by removing and emptying each file in turn."""
    info = _read(volume / "info")
    bricks = [value for key, value in info.items() if key.startswith("brick-")]
    whole = "volume-id" in info and info.get("count") == str(len(bricks))
    return whole and all(b.partition(":")[0] in hosts and (volume / "bricks" / b).exists() for b in bricks)


def _read(file: Path) -> dict[str, str]:
    """Parses the file's `key=value` lines; empty if it cannot be read."""
    try:
        lines = file.read_text(errors="replace").splitlines()
    except OSError:
        return {}
    return {key: value for key, _, value in (line.partition("=") for line in lines)}


def _move(path: Path, place: Path) -> None:
    if place.is_dir():
        shutil.rmtree(place)
    place.parent.mkdir(parents=True, exist_ok=True)
    path.rename(place)


def _rewrite(state: Path, file: Path, text: str) -> None:
    """Replaces the file atomically. The draft is outside the folders in which glusterd reads every file."""
    with atomic_write(file, draft=state / "draft.new") as stream:
        stream.write(text)


def settle_requests(state: Path) -> None:
    """Completes the handshake of two glusterd that probed each other at the same time. Raises OSError.

    Otherwise they stay at "Sent and Received peer request" or "Peer is connected and Accepted" forever, even
    after both restart, and a node that lost its disk never gets a new brick. Once both have
    restarted with this fix, they are in the pool and compare their configurations.
    """
    for file in (state / "peers").glob("*"):
        text = file.read_text(errors="replace")
        for line in BOTH_ASKED.intersection(text.splitlines()):
            _rewrite(state, file, text.replace(line, IN_CLUSTER))
            log.warning(
                "this glusterd and %s probed each other at once: marking them as peers", _peer_host(file)
            )


def yield_to_peers(state: Path, volume: str) -> None:
    """Makes glusterd adopt a peer's configuration of the volume at its next start. Raises OSError.

    glusterd takes the configuration with the higher version, and rejects a peer that has a different
    configuration with the same version (`glusterd_compare_friend_volume`, glusterd-utils.c).
    """
    file = state / "vols" / volume / "info"
    if (number := _read(file).get("version", "")).isdecimal():
        text = file.read_text(errors="replace")
        _rewrite(state, file, text.replace(f"\nversion={number}\n", f"\nversion={int(number) - 1}\n"))
        log.warning("replacing the configuration of volume %s with that of the peers", volume)


def repair_state(state: Path, own_host: str, *, in_vain: bool, yields: str = "") -> None:
    """Repairs, before each start, what glusterd cannot recover from itself. `in_vain`: the last start failed.
    `yields`: the volume, if any, for which glusterd is to adopt its peers' configuration."""
    try:
        settle_requests(state)
        if yields:
            yield_to_peers(state, yields)
        for name in set_aside_unreadable(state, own_host) if in_vain else ():
            log.warning(
                "glusterd cannot start with its %s: it is set aside, and will be synced from a peer", name
            )
    except OSError as error:
        log.error("glusterd's state could not be repaired: %s", error)
