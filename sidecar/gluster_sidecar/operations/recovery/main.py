"""`python3 -m gluster_sidecar.recovery VERB VOLUME BRICK -` reads a `Request` and prints an `Answer`, each as
one line of JSON. Every verb can be repeated."""

from __future__ import annotations

import errno
import json
import sys
from datetime import UTC, datetime
from pathlib import Path
from typing import Final

from gluster_sidecar.claims.space.volume import Volume
from gluster_sidecar.codec import decode
from gluster_sidecar.common.formats.recovery import BUSY, Answer, Request, Verb
from gluster_sidecar.common.system.file_locks import try_lock
from gluster_sidecar.common.system.volume_mount import mounted
from gluster_sidecar.contract import RUN_DIRECTORY
from gluster_sidecar.errors import SidecarError

from . import survivors
from .claim_folders import ClaimFolders
from .fence import Superseded, fenced

LOCK: Final = Path(RUN_DIRECTORY, "gluster-recovery.lock")


def survey(brick: Path, request: Request) -> Answer:
    until = request.since.timestamp() if request.since else None
    return Answer(
        survivors={
            claim.title: survivors.count(brick, claim.folder, claim.backed_up, until)
            for claim in request.claims
        },
        spared=survivors.spared(brick),
    )


def perform(verb: Verb, brick: Path, root: Path, request: Request) -> Answer:
    """Changes the volume that is mounted at `root`. Raises OSError."""
    folders = ClaimFolders(root, datetime.now(UTC), request.spared)  # noqa: TID251
    try:
        with fenced(Volume(root), request.term):
            if verb is Verb.FOLDERS:
                survivors.spread_folders(brick, root)
            elif verb is Verb.CLAIMS:
                folders.rebuild(request.claims, request.reported)
            else:
                folders.finish(request.claims, request.mark)
    except Superseded as error:
        return Answer(later_term=error.term)
    except BlockingIOError:
        return Answer(BUSY)
    except OSError as error:
        if error.errno == errno.ENOSPC:  # or a repetition would find no room for the fence either
            Volume(root).remove_abandoned()
        raise
    return Answer()


def _run(verb: str, volume: str, brick: str, _dash: str) -> Answer:
    request = decode(Request, json.loads(sys.stdin.readline() or "null"))
    for claim in (each for owner in request.claims for each in (owner, *owner.borrowers)):
        # The recovery's token must not reach the rest of this privileged container.
        if "/" in claim.id or claim.folder.startswith("/") or ".." in (claim.id, *claim.folder.split("/")):
            return Answer(f"the PersistentVolume of {claim.title} names a folder outside the volume")
    if verb == Verb.SURVEY:
        return survey(Path(brick), request)
    with LOCK.open("a") as lock:
        if not try_lock(lock.fileno()):
            return Answer(BUSY)
        with mounted("localhost", volume, ["--xlator-option=fuse.claims=managed"]) as root:
            return perform(Verb(verb), Path(brick), root, request)


def main() -> Answer:
    try:
        return _run(*sys.argv[1:])
    except (SidecarError, OSError, ValueError) as error:
        return Answer(str(error))
