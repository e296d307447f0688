"""Follows the set-aside entries, which Jobs create, rewrite and remove without telling the controller."""

from __future__ import annotations

import logging
import os
from collections import deque
from contextlib import suppress
from typing import Final

from gluster_sidecar.contract.changes import ASIDE_PREFIX

from .store.catalog import Store, unless_down
from .store.records import Damaged

log = logging.getLogger(__name__)

ROUND_SECONDS: Final = 2.0
LIST_ROUNDS: Final = 30
"""The root folder is listed this often even if its timestamp stays, as it can after a clock is set back."""
REREAD: Final = 10
"""How many finished entries a round reads again. They seldom change."""


class SetAsideWatcher:
    """One thread calls `round`. It raises OSError or Refusal."""

    def __init__(self, store: Store) -> None:
        self._store, self._rounds = store, 0
        self._stamps = deque([0], maxlen=3)
        self._queue: list[str] = []

    def round(self) -> None:
        records = self._store.all()
        unfinished = {record.id for record in records if record.aside and not record.aside.is_finished}
        known = {record.id for record in records} | self._store.damaged().keys()
        known = {identity for identity in known if identity.startswith(ASIDE_PREFIX)}
        queue = self._queue or sorted(known)
        self._queue = queue[REREAD:]
        for identity in {*self._added_or_removed(known), *unfinished, *queue[:REREAD]}:
            try:
                with suppress(Damaged):  # the report lists it
                    self._store.refresh(identity)
            except OSError as error:
                log.warning("cannot read the record of %s: %s", identity, error)

    def _added_or_removed(self, known: set[str]) -> set[str]:
        """A listing takes long with many PVCs, so it waits for a new timestamp. It is then made twice,
        because a rename reaches the replica sets one after another."""
        self._stamps.append(self._store.root.stat().st_mtime_ns)
        self._rounds += 1
        if len(set(self._stamps)) == 1 and self._rounds % LIST_ROUNDS:
            return set()
        with unless_down():
            return known ^ {name for name in os.listdir(self._store.root) if name.startswith(ASIDE_PREFIX)}
        return set()
