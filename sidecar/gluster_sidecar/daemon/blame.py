"""Tells GlusterFS that other copies lack what this one has: the marks of a write that never reached them.

GlusterFS heals what its own marks name, and a difference that came without a mark stays for ever. So
`kubectl gluster scrub` runs this in the container `glusterd` of a node whose copy of an entry is right:

    python3 -m gluster_sidecar.daemon.blame VOLUME BRICK PATH OPERATION OTHER_BRICK...

OPERATION is `contents`, `attributes` or `names`, which is about the names in a folder. It prints `Done` as
JSON. The marks are those of `daemon.evidence`; GlusterFS's guide to resolve split-brains sets them by hand,
too.
"""

from __future__ import annotations

import json
import os
import struct
import sys
import uuid
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Final

from gluster_sidecar.codec import encode
from gluster_sidecar.errors import ActionError, SidecarError
from gluster_sidecar.world.entries import GFID, MARK

from .evidence import DIRTY, DIRTY_INDEX, INDEX
from .glusterd_files import clients
from .own_disk import STATE

COUNTERS: Final = struct.Struct(">3I")
"""Operations that another copy lacks: of data, of metadata, of entries. On a folder the first says that all
its names are to be compared, not only those that were noted (`afr_need_full_heal`)."""
Counters = tuple[int, int, int]
LACKS: Final[dict[str, Counters]] = {"contents": (1, 1, 0), "attributes": (0, 1, 0), "names": (1, 0, 1)}


@dataclass(frozen=True, slots=True)
class Done:
    error: str = ""
    """Why it is not."""


def blame(brick: str, path: str, lacks: Counters, names: Sequence[str]) -> None:
    """Marks that the copies of these clients lack so many operations on an entry, and lists it to be healed.

    The marks come first: the heal daemon takes an entry without any off the list. Raises OSError.
    """
    for name in names:
        _mark(f"{brick}{path}", MARK + name, lacks)
    _list(brick, path, INDEX)


def make_dirty(brick: str, path: str, operations: Counters) -> None:
    """Marks an entry as one with operations that may not have reached all copies. GlusterFS gives all copies
    of such a folder the names of each, and all copies of such a file the newest contents.

    Raises OSError.
    """
    _mark(f"{brick}{path}", DIRTY, operations)
    _list(brick, path, DIRTY_INDEX)


def clear_dirty(brick: str, path: str) -> None:
    """Only on a brick that does not run: a client counts on this mark. Raises OSError."""
    if any(_counters(f"{brick}{path}", DIRTY)):
        os.setxattr(f"{brick}{path}", DIRTY, COUNTERS.pack(0, 0, 0), follow_symlinks=False)


def blames(brick: str, path: str, names: Sequence[str]) -> bool:
    """Whether the entry blames the copy of one of these clients. Raises OSError."""
    return any(any(_counters(f"{brick}{path}", MARK + name)) for name in names)


def _mark(entry: str, mark: str, operations: Counters) -> None:
    before = _counters(entry, mark)
    if (after := tuple(map(max, before, operations))) != before:
        os.setxattr(entry, mark, COUNTERS.pack(*after), follow_symlinks=False)


def _list(brick: str, path: str, folder: str) -> None:
    index = Path(brick, folder)
    index.mkdir(parents=True, exist_ok=True)
    listed = index / str(uuid.UUID(bytes=os.getxattr(f"{brick}{path}", GFID, follow_symlinks=False)))
    if not listed.exists():  # all are links of one file, as the brick itself makes them
        base = min(index.glob(f"{index.name}-*"), default=index / f"{index.name}-{uuid.uuid4()}")
        base.touch()
        listed.hardlink_to(base)


def _counters(entry: str, mark: str) -> Counters:
    if mark not in os.listxattr(entry, follow_symlinks=False):
        return 0, 0, 0
    data, attributes, entries = COUNTERS.unpack(os.getxattr(entry, mark, follow_symlinks=False))
    return data, attributes, entries


def names_of(volume: str, bricks: Sequence[str], state: Path = STATE) -> list[str]:
    """Of the clients of these bricks, by which copies mark one another. Raises ActionError."""
    known = clients(state, volume)
    if unknown := [brick for brick in bricks if brick not in known]:
        raise ActionError(f"{', '.join(unknown)} is not in volume {volume}")
    return [known[brick] for brick in bricks]


def main(words: Sequence[str]) -> Done:
    try:
        volume, brick, path, operation, *others = words
        blame(os.path.realpath(brick), path, LACKS[operation], names_of(volume, others))
    except (SidecarError, OSError, KeyError, ValueError) as error:
        return Done(str(error))
    return Done()


if __name__ == "__main__":
    print(json.dumps(encode(main(sys.argv[1:]))))
