"""Removes the table that a storage node has left on this node."""

from __future__ import annotations

import logging
import threading
from collections.abc import Callable
from dataclasses import dataclass
from typing import Final

from gluster_sidecar.common.firewall import rules
from gluster_sidecar.common.firewall.nftables import FilterError, nft
from gluster_sidecar.common.gluster import connections

log = logging.getLogger(__name__)

EVERY_SECONDS: Final = 30.0


@dataclass(slots=True)
class StaleTables:
    namespace: str
    is_serving: Callable[[], bool] = connections.is_serving
    _unused: bool = False
    """Whether the last turn found the storage's table with nothing behind it."""

    def run(self, stop: threading.Event) -> None:
        while not stop.wait(EVERY_SECONDS):
            self.turn()

    def turn(self) -> None:
        """Call it every few seconds. A node loads its table just before it listens, so that one is removed
        only at the second turn."""
        storage = rules.table_name(self.namespace)
        try:
            tables = {line.removeprefix("table inet ") for line in nft("list", "tables").splitlines()}
            was_unused, self._unused = self._unused, storage in tables and not self.is_serving()
            if was_unused and self._unused:
                nft(rules.removal(storage))
        except (FilterError, OSError) as error:
            log.warning("cannot clean up unused nftables tables: %s", error)

    def end(self) -> None:
        """Removes what a destroy must not leave."""
        try:
            if not self.is_serving():
                nft(rules.removal(rules.table_name(self.namespace)))
        except FilterError as error:
            log.warning("cannot delete unused nftables tables: %s", error)
