"""Faults that flip bytes of resting files on one copy."""

from __future__ import annotations

import os
import random
from collections.abc import Iterator, Sequence
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import Final

from gluster_sidecar.common.gluster.gfid import ELSEWHERE, gfid_at
from gluster_sidecar.common.gluster.suspects import suspect
from gluster_sidecar.contract.claims import directory
from gluster_sidecar.storage_node.daemon.checksums.store import Store

from chaos.storage import HEALTHY_SECONDS, Copy, Storage
from lab import bit_rot
from lab.errors import LabError
from lab.faults import find_disk
from lab.waiting import wait_for

ON_BRICK, ON_IMAGE = "bytes flipped", "bytes flipped, on the disk's image"
FILES: Final = 10


@contextmanager
def flipped(storage: Storage, copies: Sequence[Copy], hit: int, *, on_image: bool) -> Iterator[None]:
    """Hits only files that have checksums. Ends with their repair, for which it does not wait a week."""
    copy = copies[hit % 2]  # a third one may have no contents
    brick = Path(storage.lab.disk_root(copy.node), *Path(copy.brick.partition(":")[2]).parts[2:])
    right = dict[Path, bytes]()
    try:
        try:
            sealed = sorted(filter(lambda file: _is_sealed(brick, file), _resting(brick)))
            chance = random.Random(hit + len(sealed))
            for file in chance.sample(sealed, min(FILES, len(sealed))):
                if contents := _contents(file):
                    right[file], offset = contents, chance.randrange(len(contents))
                    with suppress(FileNotFoundError):
                        if on_image:
                            bit_rot.rot(file, offset, find_disk(storage.lab.paths, copy.node))
                        else:
                            bit_rot.flip(file, offset)
            yield
        finally:
            wait_for("the flipped bytes are repaired", lambda: _is_repaired(brick, right), HEALTHY_SECONDS)
    except OSError as error:
        raise LabError(f"bytes cannot be flipped in {brick}: {error}") from error


def _resting(brick: Path) -> Iterator[Path]:
    return brick.glob(f"{directory('*')}/chaos-*/resting-*/*/file-*")


def _is_sealed(brick: Path, file: Path) -> bool:
    store, gfid = Store(str(brick)), gfid_at(str(file))
    with suppress(FileNotFoundError):
        seal = store.seal(file.stat().st_ino, gfid) if gfid else None
        return seal is not None and seal.epoch == store.epoch() and not seal.is_partial
    return False


def _contents(file: Path) -> bytes:
    """Empty if the file is moving to another set, or has moved."""
    with suppress(FileNotFoundError):
        return b"" if ELSEWHERE in os.listxattr(file) else file.read_bytes()
    return b""


def _is_repaired(brick: Path, right: dict[Path, bytes]) -> bool:
    wrong = [file for file, contents in right.items() if _contents(file) not in (b"", contents)]
    for gfid in filter(None, (gfid_at(str(file)) for file in wrong)):
        suspect(str(brick), gfid)
    return not wrong
