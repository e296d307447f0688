"""Removes the tables that other pods of ours have left on this node, or still write."""

from __future__ import annotations

import logging
import subprocess
from collections.abc import Callable
from dataclasses import dataclass

from gluster_sidecar.common.firewall import rules
from gluster_sidecar.common.firewall.nftables import FilterError, nft
from gluster_sidecar.common.gluster import connections

log = logging.getLogger(__name__)


@dataclass(slots=True)
class StaleTables:
    namespace: str
    is_serving: Callable[[], bool] = connections.is_serving
    _unused: bool = False
    """Whether the last turn found the storage's table with nothing behind it."""
    _owner: subprocess.Popen[bytes] | None = None

    def turn(self) -> None:
        """Call it every few seconds. A node loads its table just before it listens, so that one is removed
        only at the second turn."""
        storage, retired = rules.table_name(self.namespace), self._retired
        try:
            tables = {line.removeprefix("table inet ") for line in nft("list", "tables").splitlines()}
            was_unused, self._unused = self._unused, storage in tables and not self.is_serving()
            if was_unused and self._unused:
                nft(rules.removal(storage))
            if retired in tables and (self._owner is None or self._owner.poll() is not None):
                self._take_name()
        except (FilterError, OSError) as error:
            log.warning("cannot clean up unused nftables tables: %s", error)

    def end(self) -> None:
        """Removes what a destroy must not leave. The holder has stopped writing by now."""
        self._release_name()
        unused = [] if self.is_serving() else [rules.table_name(self.namespace)]
        try:
            nft("".join(map(rules.removal, (self._retired, *unused))))
        except FilterError as error:
            log.warning("cannot delete unused nftables tables: %s", error)

    @property
    def _retired(self) -> str:
        return rules.retired_table_name(self.namespace)

    def _take_name(self) -> None:
        """Replaces the table of an old holder with an empty one that only a child of this process may change.

        The holder cannot be replaced while pods use its mounts, and would restore a deleted table within
        seconds. The kernel removes an owned table when its owner ends. Before Linux 5.12 the command fails.
        """
        self._release_name()
        command = f"{rules.removal(self._retired)}add table inet {self._retired} {{ flags owner; }}"
        self._owner = subprocess.Popen(
            ("nft", "--interactive"), stdin=subprocess.PIPE, stdout=subprocess.DEVNULL, bufsize=0
        )
        assert self._owner.stdin
        self._owner.stdin.write(command.replace("\n", "; ").encode() + b"\n")

    def _release_name(self) -> None:
        if self._owner:
            with self._owner:
                self._owner.kill()
            self._owner = None
