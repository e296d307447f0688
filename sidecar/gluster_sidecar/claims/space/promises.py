"""Keeps the bytes and inodes that are promised to each PVC."""

from __future__ import annotations

import logging
import math
import os
import time
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass, field
from typing import Final

from gluster_sidecar.claims.provisioner import Provisioner
from gluster_sidecar.claims.store.meter import Meter
from gluster_sidecar.claims.store.records import Record
from gluster_sidecar.claims.usage.recount import Recount
from gluster_sidecar.contract.amounts import size
from gluster_sidecar.contract.claims import State

from .purger import Purger

log = logging.getLogger(__name__)

ROUND_SECONDS: Final = 1.0
REWRITE_SECONDS: Final = 300.0
"""How often all meters are compared with what was written: one that was replaced has lost that."""
SHARED_OUT: Final = 0.8
"""This share of the inodes is divided among the claims by their sizes. The rest is for whoever comes
first."""
SHARE_DRIFT: Final = 0.02
"""A meter's share is left as it is within this part, or each new PVC would change all meters."""
REMOVED_REASON: Final = "TrashRemovedEarly"
INODES_REASON: Final = "ClaimOutOfInodes"


def inode_shares(sizes: Mapping[str, int], volume: os.statvfs_result) -> dict[str, int]:
    per_byte = SHARED_OUT * volume.f_files / max(volume.f_blocks * volume.f_frsize, sum(sizes.values()))
    return {identity: math.ceil(per_byte * limit) for identity, limit in sizes.items()}


@contextmanager
def _logging_errors(claim: Record) -> Iterator[None]:
    try:
        yield
    except OSError as error:
        log.warning("cannot reserve space for PVC %s: %s", claim.id, error)


@dataclass(slots=True)
class Space:
    """One thread calls `round`. It raises OSError or Refusal. `announce` gets the reason and text of an
    Event."""

    provisioner: Provisioner
    recount: Recount
    announce: Callable[[Record, str, str], None]
    _terms: dict[str, dict[str, int]] = field(default_factory=dict)
    _unchecked: set[str] = field(default_factory=set)
    _rewrite_at: float = 0.0
    _purger: Purger = field(init=False)

    def __post_init__(self) -> None:
        self._purger = Purger(self.provisioner, self._purge)

    def round(self, releasing: Mapping[str, int] | None = None) -> None:
        """`releasing` is `Releases.backed`."""
        records, volume = self.provisioner.store.all(), self.provisioner.capacity.measure()
        claims = [
            record
            for record in records
            if record.state is State.READY and record.promised and not record.is_snapshot
        ]
        if time.monotonic() > self._rewrite_at:
            self._rewrite_at, self._unchecked = time.monotonic() + REWRITE_SECONDS, {*self._terms}
        shares, taken = inode_shares({claim.id: claim.size for claim in claims}, volume), self.recount.inodes
        balances = {identity: share - taken.get(identity, 0) for identity, share in shares.items()}
        lacks_inodes = volume.f_ffree < sum(max(0, balance) for balance in balances.values())
        backed = self._purger.round(claims)
        for identity, usage in (releasing or {}).items():
            backed[identity] = min(usage, backed.get(identity, usage))
        self._terms = {identity: terms for identity, terms in self._terms.items() if identity in balances}
        for claim in claims:
            with _logging_errors(claim):
                no_names = int(lacks_inodes and balances[claim.id] < 0)
                self._set(claim, shares[claim.id], backed=backed.get(claim.id, 0), no_names=no_names)

    def _set(self, claim: Record, share: int, **terms: int) -> None:
        before = self._terms.get(claim.id, {})
        shown = before.get("inode_share", 0)
        terms["inode_share"] = shown if math.isclose(shown, share, rel_tol=SHARE_DRIFT) else share
        if terms == before and claim.id not in self._unchecked:
            return
        self._unchecked.discard(claim.id)
        Meter(self.provisioner.store.folder(claim.id)).set(**terms)
        self._terms[claim.id] = terms
        if terms["no_names"] and not before.get("no_names"):
            self.announce(
                claim,
                INODES_REASON,
                f"the files and folders of PVC {claim.title} take {self.recount.inodes.get(claim.id)} inodes,"
                " and it cannot create more, because the free ones are reserved for other PVCs: enlarge it,"
                " delete files, discard the trash, or add disk space",
            )

    def _purge(self, record: Record, cause: str) -> None:
        self.provisioner.purge(record.id)
        used = size(self.recount.used.get(record.id, record.size))
        self.announce(
            record,
            REMOVED_REASON,
            f"{record.title or record.id} ({used}), a snapshot that a backup had left for the next one, is"
            f" removed because {cause}",
        )
