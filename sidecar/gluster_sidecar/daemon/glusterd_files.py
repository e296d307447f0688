"""glusterd's own files on a node's disk: what it cannot start with is set aside, for the pool tells it again.

glusterd starts only if it can read all of them and knows a peer for each brick. A power cut leaves files half
written, or empty; a glusterd that ends in the moment in which it is let in again can know the volume and not
yet all peers (seen on 11.1). No start after that mends it. People do it by hand, by removing everything but
glusterd.info (gluster's guide, "Resolving Peer Rejected"); here nothing is removed, and only what is in the
way is moved.
"""

from __future__ import annotations

import logging
import shutil
from pathlib import Path
from typing import Final

log = logging.getLogger(__name__)

ASIDE: Final = "set-aside"
"""Beside the files that glusterd reads; holds the last of each name."""
WRITTEN_FOR: Final = "glusterd.upgrade"
"""In it glusterd notes the version for which it wrote its volume files. A start that does not find this file
writes them again (glusterd.c, `init`)."""
BOTH_ASKED: Final = "state=5"
IN_CLUSTER: Final = "state=3"
"""Lines of a peer's file (`GD_FRIEND_STATE_REQ_SENT_RCVD` and `..._BEFRIENDED`, glusterd-sm.h)."""


def renew_volume_files(state: Path) -> None:
    """The next start of glusterd writes the volume files again, from its store. Raises OSError.

    It syncs its store, but not these. On xfs they are empty after a power cut within half a minute of a
    change of the volume, on all nodes at once, and then no brick starts (seen on 11.1).
    """
    (state / WRITTEN_FOR).unlink(missing_ok=True)


def clients(state: Path, volume: str) -> dict[str, str]:
    """By brick of a volume, `host:path`, the name that its clients have for it, which marks on copies bear.

    From glusterd's store, for it is asked before glusterd runs.
    """
    told = [_read(file) for file in (state / "vols" / volume / "bricks").glob("*")]
    return {f"{one.get('hostname')}:{one.get('path')}": one["brick-id"] for one in told if "brick-id" in one}


def client_name(state: Path, volume: str, host: str, path: str) -> str | None:
    """One of `clients`; None for a brick that is not in the volume."""
    return clients(state, volume).get(f"{host}:{path}")


def is_arbiter(state: Path, volume: str, host: str) -> bool:
    """The brick of that node has no contents of files: it is the last of its set."""
    info = _read(state / "vols" / volume / "info")
    if info.get("arbiter_count", "0") == "0":
        return False
    replica = int(info.get("replica_count", "3"))
    own = [key for key, brick in info.items() if key.startswith("brick-") and brick.startswith(f"{host}:")]
    return any((int(key.removeprefix("brick-")) + 1) % replica == 0 for key in own)


def set_aside_unreadable(state: Path, own_host: str) -> list[str]:
    """Moves what glusterd cannot start with out of its way; their names below `state`.

    Only while it can read of a peer who tells it again: what nobody else may know stays, for a person.
    `own_host`: the node's name in the pool. Raises OSError.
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


def _peer_host(file: Path) -> str:
    told = _read(file)
    return told.get("hostname1", "") if told.get("uuid") else ""


def _readable(volume: Path, hosts: set[str]) -> bool:
    """As glusterd 11.1 needs it: seen by leaving out and emptying one file after the other."""
    info = _read(volume / "info")
    bricks = [value for key, value in info.items() if key.startswith("brick-")]
    whole = "volume-id" in info and info.get("count") == str(len(bricks))
    return whole and all(b.partition(":")[0] in hosts and (volume / "bricks" / b).exists() for b in bricks)


def _read(file: Path) -> dict[str, str]:
    """Its `key=value` lines; none if it cannot be read."""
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
    """Never half: by a draft that is in none of the folders of which glusterd reads every file."""
    draft = state / "draft.new"
    draft.write_text(text)
    draft.rename(file)


def settle_requests(state: Path) -> None:
    """Two glusterd that asked each other at once to be let in take each other as peers. Raises OSError.

    Else they stay at "Sent and Received peer request" for ever, also after starts of both, and who has lost
    its disk never learns of the volume (seen on 11.1). Once each of them has been started with this, both are
    in the pool, and compare what they know of it.
    """
    for file in (state / "peers").glob("*"):
        text = file.read_text(errors="replace")
        if BOTH_ASKED in text.splitlines():
            _rewrite(state, file, text.replace(BOTH_ASKED, IN_CLUSTER))
            log.warning("both this glusterd and %s had asked to be let in: they are peers", _peer_host(file))


def yield_to_peers(state: Path, volume: str) -> None:
    """Lets its next start take what any peer knows of the volume. Raises OSError.

    Of two configurations glusterd takes the one with the higher number, and rejects a peer that has another
    with the same (`glusterd_compare_friend_volume`, glusterd-utils.c).
    """
    file = state / "vols" / volume / "info"
    if (number := _read(file).get("version", "")).isdecimal():
        text = file.read_text(errors="replace")
        _rewrite(state, file, text.replace(f"\nversion={number}\n", f"\nversion={int(number) - 1}\n"))
        log.warning("the configuration of volume %s gives way to that of the peers", volume)


def mend_state(state: Path, own_host: str, *, in_vain: bool, yields: str = "") -> None:
    """Before each start of glusterd: what it would not get over by itself. `in_vain`: it did not start.
    `yields`: the volume whose configuration is to give way, if any."""
    try:
        settle_requests(state)
        if yields:
            yield_to_peers(state, yields)
        for name in set_aside_unreadable(state, own_host) if in_vain else ():
            log.warning("glusterd cannot start with its %s: it is set aside, and a peer tells it again", name)
    except OSError as error:
        log.error("glusterd's state could not be mended: %s", error)
