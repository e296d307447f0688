"""Removes expired trash, deleted snapshots, copies that nobody waits for, and dead Jobs' scratch files."""

from __future__ import annotations

import logging
import time
from collections.abc import Callable
from datetime import datetime, timedelta
from typing import Final

from gluster_sidecar.contract.claims import State
from gluster_sidecar.errors import SidecarError

from .provisioner import Provisioner
from .space import workplaces
from .store.records import Record

log = logging.getLogger(__name__)

REUSE_DAYS: Final = 8
"""How long the snapshot of a backup waits for the next, which may be a weekly one."""
ABANDONED_SECONDS: Final = 900.0
"""Kubernetes asks for an unfinished claim or snapshot several times a minute, for as long as it wants it."""


def expiry(record: Record, trash_days: int) -> datetime | None:
    return record.trashed and record.trashed + timedelta(
        days=REUSE_DAYS if record.is_snapshot else trash_days
    )


def start_removals(
    provisioner: Provisioner,
    trash_days: int,
    start: Callable[[Record], bool],
    abandoned_seconds: float = ABANDONED_SECONDS,
) -> None:
    """Calls `start` for each folder that may go. It returns whether the folder's room is coming. A folder
    that fails is logged, and keeps no other from being removed."""
    for record in provisioner.store.all():
        if not provisioner.copies.leads():
            return
        is_going = False
        try:
            if _is_over(provisioner, record, trash_days, abandoned_seconds):
                with provisioner.store.locked(record.id) as found:
                    if found == record:
                        record = provisioner.store.move(record, State.REMOVING)
            if record.state is State.REMOVING and _may_go(provisioner, record):
                is_going = start(record)
                provisioner.asked.pop(record.id, None)
        except (OSError, SidecarError) as error:
            log.warning("%s is not removed yet: %s", record.id, error)
        if record.state is State.REMOVING and not is_going and record in provisioner.store.all():
            provisioner.unremoved.add(record.id)
        else:
            provisioner.unremoved.discard(record.id)


def remove_scratch(provisioner: Provisioner) -> None:
    try:
        if workplaces.remove_dead(provisioner.store.root / workplaces.FOLDER):
            provisioner.unremoved.discard(workplaces.FOLDER)
            return
    except OSError as error:
        log.warning("the scratch files are not removed yet: %s", error)
    provisioner.unremoved.add(workplaces.FOLDER)


def _is_over(provisioner: Provisioner, record: Record, trash_days: int, abandoned_seconds: float) -> bool:
    if record.state is State.CREATING:
        asked = provisioner.asked.setdefault(record.id, time.monotonic())
        return time.monotonic() - asked >= abandoned_seconds
    if record.is_snapshot and record.state is State.TRASHED:
        live = {other.id for other in provisioner.store.all() if other.state is State.READY}
        if record.origin not in live:
            return True
    end = expiry(record, trash_days)
    return end is not None and provisioner.clock() >= end


def _may_go(provisioner: Provisioner, record: Record) -> bool:
    store = provisioner.store
    if job := provisioner.copies.running(record.id):
        job.cancelled.set()
        return False
    if store.lacks_records:  # one of those may need it
        return False
    # A damaged record may be that of a claim that shows this snapshot, or borrows these files.
    may_be_shown = record.is_snapshot or record.lending is not None
    if any(other.needs == record.id for other in store.all()) or (may_be_shown and store.damaged()):
        return False
    with store.locked(record.id) as found:
        is_linked_to = provisioner.copies.links_to(record.id)
        return found is not None and found.state is State.REMOVING and not is_linked_to
