"""`python3 -m gluster_sidecar.importer VERB SOURCE`. It exits with 1 after a line that begins with FAILED."""

from __future__ import annotations

import json
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from gluster_sidecar.codec import encode
from gluster_sidecar.contract.backup import FAILED
from gluster_sidecar.contract.imports import SOURCE_FOLDER, TARGET_FOLDER, Kind, Share, Verb, parse_share
from gluster_sidecar.errors import SidecarError
from gluster_sidecar.report import printable
from gluster_sidecar.system.volume_mount import mounted, unreachable_bricks

from .measure import measure
from .rsync import Copy, ImportFailed


def say(line: str) -> None:
    print(printable(line), flush=True)


@contextmanager
def _opened(share: Share) -> Iterator[Copy]:
    if share.kind is not Kind.GLUSTERFS:
        yield Copy(Path(SOURCE_FOLDER), Path(TARGET_FOLDER), say)
        return
    flags = ["--read-only", *([f"--volfile-server-port={share.port}"] if share.port else [])]
    with mounted(share.host, share.name, flags) as top:

        def require_bricks() -> None:
            if missing := unreachable_bricks(top):
                raise ImportFailed(
                    f"{missing} of the source's bricks cannot be reached, so files may be missing or old: see"
                    f" `gluster volume status {share.name}` there"
                )

        require_bricks()
        if not (folder := top / share.folder).is_dir() or not folder.resolve().is_relative_to(top):
            raise ImportFailed(f"volume {share.name!r} has no folder {share.folder!r}")
        yield Copy(folder, Path(TARGET_FOLDER), say, require_bricks)


def main(verb: str, source: str) -> int:
    try:
        with _opened(parse_share(source)) as copy:
            if verb == Verb.MEASURE:
                print(json.dumps(encode(measure(copy.source, say))), flush=True)
            elif verb == Verb.COPY:
                copy.update()
            else:
                copy.finish()
    except (SidecarError, OSError, ValueError) as error:
        say(f"{FAILED}{error}")
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
