"""Rewrites damaged blocks in place, where AFR cannot repair the file: this copy is the source of a heal, the
file is in use, or each copy is damaged somewhere.

The proof is the block's own checksum. The brick would have dropped it before any write, so another copy's
block that matches it is what this one has lost, whatever else that copy lacks. Functions raise OSError.
"""

from __future__ import annotations

import os
from collections.abc import Callable, Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass

from gluster_sidecar.common.gluster.gfid import handle_of
from gluster_sidecar.common.gluster.remote_brick import RemoteBrick

from . import files
from .store import BLOCK, ENTRY, SMALL, Seal, Store, digest, digests_in, opened


@dataclass(frozen=True, slots=True)
class _Block:
    offset: int
    length: int
    digest: int


@dataclass(frozen=True, slots=True)
class Mender:
    store: Store
    file: files.LocalFile
    partners: Sequence[RemoteBrick]

    def mend(self, set_aside: Callable[[], None]) -> bool:
        """Returns whether the file now matches its seal. Calls `set_aside` before each write."""
        if (sealed := self._trusted_seal()) is None:
            return False
        is_whole = sealed.is_partial or self.file.size() <= sealed.size
        with opened(handle_of(self.store.brick, self.file.gfid), os.O_RDWR | os.O_NOFOLLOW) as descriptor:
            os.posix_fadvise(descriptor, 0, 0, os.POSIX_FADV_DONTNEED)  # good pages may hide a bad disk
            for block in self._blocks(sealed):
                if _matches(descriptor, block) or not self._is_sealed(block):
                    continue
                if (contents := self._from_partner(block)) is None:
                    is_whole = False
                    continue
                set_aside()
                with self.store.locked():
                    if (
                        self._is_sealed(block)
                        and os.pwrite(descriptor, contents, block.offset) < block.length
                    ):
                        is_whole = False
            os.fdatasync(descriptor)
        return is_whole

    def is_damaged(self) -> bool:
        """Whether a block fails a checksum that no write has dropped."""
        if (sealed := self._trusted_seal()) is None:
            return False
        with opened(handle_of(self.store.brick, self.file.gfid), os.O_RDONLY | os.O_NOFOLLOW) as descriptor:
            return any(
                not _matches(descriptor, block) and self._is_sealed(block) for block in self._blocks(sealed)
            )

    def _trusted_seal(self) -> Seal | None:
        """As the brick judges it, but never for a file without the volume's times: a write here would
        change the mtime that pods see."""
        sealed, times = self.store.seal(self.file.status.st_ino, self.file.gfid), files.times_of(self.file)
        if sealed is None or times is None or sealed.epoch != self.store.epoch():
            return None
        return sealed if sealed.is_partial or sealed.stamp.mtime == times[0] % 2**64 else None

    def _blocks(self, sealed: Seal) -> Iterator[_Block]:
        for start, size, digests in files.chunks(self.store, sealed):
            for offset, wanted in zip(range(start, sealed.size, size), digests, strict=False):
                if wanted is not None:
                    yield _Block(offset, min(size, sealed.size - offset), wanted)

    def _is_sealed(self, block: _Block) -> bool:
        """Whether the block still has that checksum."""
        if (sealed := self._trusted_seal()) is None:
            return False
        if sealed.size <= SMALL:
            return block == _Block(0, sealed.size, sealed.digest)
        with opened(self.store.blocks(sealed.gfid), os.O_RDONLY) as entries:
            return block.digest in digests_in(
                os.pread(entries, ENTRY.size, block.offset // BLOCK * ENTRY.size)
            )

    def _from_partner(self, block: _Block) -> bytes | None:
        for partner in self.partners:
            with suppress(OSError), partner.open(self.file.gfid) as copy:
                if digest(contents := copy.read(block.offset, block.length)) == block.digest:
                    return contents
        return None


def _matches(descriptor: int, block: _Block) -> bool:
    with suppress(OSError):
        return digest(os.pread(descriptor, block.length, block.offset)) == block.digest
    return False
