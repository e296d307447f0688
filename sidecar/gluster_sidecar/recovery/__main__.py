"""`python3 -m gluster_sidecar.recovery VERB VOLUME BRICK CLAIM...` prints an `Answer` as JSON.

Each CLAIM is a `DeclaredClaim` as JSON. Every verb can be repeated.
"""

from __future__ import annotations

import fcntl
import json
import sys
from datetime import UTC, datetime
from pathlib import Path
from typing import Final

from gluster_sidecar.codec import decode, encode
from gluster_sidecar.contract import RUN_DIRECTORY
from gluster_sidecar.contract.recovery import BUSY, Answer, DeclaredClaim, Verb
from gluster_sidecar.errors import SidecarError
from gluster_sidecar.system.volume_mount import mounted

from . import survivors
from .claim_folders import ClaimFolders

LOCK: Final = Path(RUN_DIRECTORY, "gluster-recovery.lock")


def _run(verb: str, volume: str, brick: str, *declared: str) -> Answer:
    claims = [decode(DeclaredClaim, json.loads(text)) for text in declared]
    if verb == Verb.SURVEY:
        return Answer(survivors={claim.title: survivors.count(Path(brick), claim.folder) for claim in claims})
    with LOCK.open("a") as lock:
        try:
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            return Answer(BUSY)
        with mounted("localhost", volume, ["--xlator-option=fuse.claims=managed"]) as root:
            if verb == Verb.FOLDERS:
                survivors.spread_folders(Path(brick), root)
            else:
                ClaimFolders(root, datetime.now(UTC)).rebuild(claims)  # noqa: TID251
    return Answer()


def main() -> Answer:
    try:
        return _run(*sys.argv[1:])
    except (SidecarError, OSError, ValueError) as error:
        return Answer(str(error))


if __name__ == "__main__":
    print(json.dumps(encode(main())))
