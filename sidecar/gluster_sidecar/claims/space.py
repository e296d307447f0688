"""Keeps the bytes and inodes that are promised: the trash gives way, and no claim takes the others'
inodes."""

from __future__ import annotations

import logging
import os
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from typing import Final

from gluster_sidecar.contract.amounts import size
from gluster_sidecar.contract.claims import State

from .bricks import Bricks
from .meter import Meter
from .provisioner import Provisioner
from .records import Record
from .recount import Recount

log = logging.getLogger(__name__)

ROUND_SECONDS: Final = 1.0
LOW: Final = 0.10
"""The trash gives way when a claim grows while a replica set has less than this share free."""
RESERVE: Final = 0.03
"""A request that would leave less waits for the trash."""
SHARED_OUT: Final = 0.8
"""This share of the inodes is divided among the claims by their sizes. The rest is for whoever comes
first."""
REMOVED_REASON: Final = "TrashRemovedEarly"
INODES_REASON: Final = "ClaimOutOfInodes"


def inode_balances(
    sizes: Mapping[str, int], names: Mapping[str, int], volume: os.statvfs_result
) -> dict[str, float]:
    """Returns how many inodes of its share each claim has left; negative if it has taken more."""
    per_byte = SHARED_OUT * volume.f_files / max(volume.f_blocks * volume.f_frsize, sum(sizes.values()))
    return {identity: per_byte * limit - names.get(identity, 0) for identity, limit in sizes.items()}


@dataclass(slots=True)
class Space:
    """One thread calls `round`. It raises OSError or Refusal. `announce` gets the reason and text of an
    Event."""

    provisioner: Provisioner
    recount: Recount
    announce: Callable[[Record, str, str], None]
    keeps_trash: bool = False
    _used: dict[str, int] = field(default_factory=dict)
    _terms: dict[str, dict[str, int]] = field(default_factory=dict)

    def round(self) -> None:
        store = self.provisioner.store
        records, rooms, volume = store.all(), Bricks(store.root).rooms(), os.statvfs(store.root)
        claims = [r for r in records if r.state is State.READY and not (r.is_snapshot or r.is_view)]
        needed = {record.needs for record in records}
        unused = [record for record in records if record.id not in needed]
        trash = [r for r in unused if r.state is State.TRASHED and (r.is_snapshot or not self.keeps_trash)]
        is_removing = any(record.state is State.REMOVING for record in unused)
        # A file must fit on one set, so the fullest counts.
        spare = min(room.free - int(RESERVE * room.size) for room in rooms)
        is_low = any(room.free < LOW * room.size for room in rooms) or volume.f_ffree < LOW * volume.f_files
        balances = inode_balances({claim.id: claim.size for claim in claims}, self.recount.names, volume)
        lacks_inodes = volume.f_ffree < sum(max(0, balance) for balance in balances.values())
        self.recount.is_urgent = lacks_inodes
        is_wanted = is_low and self.provisioner.copies.are_writing()
        for claim in claims:
            try:
                backed, is_short = self._back(claim, spare, is_low) if trash or is_removing else (0, False)
                self._set(claim, backed=backed, no_names=int(lacks_inodes and balances[claim.id] < 0))
                is_wanted |= is_short
            except OSError as error:
                log.warning("no room is kept for %s: %s", claim.id, error)
        for known in (self._used, self._terms):
            for gone in known.keys() - balances.keys():
                del known[gone]
        if is_wanted and trash and not is_removing:
            self._purge(
                min(trash, key=lambda record: (not record.is_snapshot, record.trashed or record.created))
            )

    def _back(self, claim: Record, spare: int, is_low: bool) -> tuple[int, bool]:
        """Returns the usage beyond which the claim needs the trash's room, or 0; and whether it needs it
        now."""
        if claim.size <= spare and not is_low:
            self._used.pop(claim.id, None)
            return 0, False
        meter = Meter(self.provisioner.store.folder(claim.id))
        used, wanted = meter.used(), meter.take_wanted()
        has_grown, self._used[claim.id] = used > self._used.get(claim.id, used), used
        backed = max(1, used + max(spare, 0))
        return backed if backed < claim.size else 0, wanted > backed or (is_low and has_grown)

    def _set(self, claim: Record, **terms: int) -> None:
        if terms == (before := self._terms.get(claim.id, {})):
            return
        Meter(self.provisioner.store.folder(claim.id)).set(**terms)
        self._terms[claim.id] = terms
        if terms["no_names"] and not before.get("no_names"):
            self.announce(
                claim,
                INODES_REASON,
                f"claim {claim.title} has {self.recount.names.get(claim.id)} files and folders and gets no"
                f" more, because the free inodes are promised to other claims: enlarge it, delete files,"
                f" discard the trash, or add disk space",
            )

    def _purge(self, record: Record) -> None:
        self.provisioner.purge(record.id)
        used = size(self.recount.used.get(record.id, record.size))
        self.announce(
            record,
            REMOVED_REASON,
            f"{record.title or record.id} ({used}) is removed from the trash early, because claims need the"
            f" room that they were promised",
        )
