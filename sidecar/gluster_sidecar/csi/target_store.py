"""Records the published targets on the node's disk, so that a new holder can resume."""

from __future__ import annotations

import json
import logging
import threading
from pathlib import Path
from typing import Any, TypeVar

from gluster_sidecar.common.system.atomic import atomic_write
from gluster_sidecar.contract.refusal import Refusal
from gluster_sidecar.contract.volume_attributes import Use

log = logging.getLogger(__name__)

T = TypeVar("T")


class Record:
    """Maps each target path to its `Use`. Thread-safe. Every change is on disk before the method returns.

    An entry that does not parse stays in the file unchanged until its target is published or unpublished.
    Both operations still work, because the floor (`mounts.FLOOR`) also identifies our mounts.
    """

    def __init__(self, file: Path) -> None:
        self._file = file
        self._lock = threading.Lock()
        self._uses: dict[str, Use] = {}
        self._aside: dict[str, Any] = {}
        self.reload()

    def reload(self) -> None:
        """Reads what another holder has written since."""
        file, uses, aside = self._file, dict[str, Use](), dict[str, Any]()
        with self._lock:
            for target, entry in _read(file).items():
                try:
                    uses[target], unknown = Use.recorded(entry)
                except Refusal as refusal:
                    log.error("%s: ignoring the invalid entry of %s: %s", file, target, refusal)
                    aside[target] = entry
                    continue
                if unknown:
                    fields = ", ".join(unknown)
                    log.warning("%s is from a newer version; unknown fields of %s: %s", file, target, fields)
            self._uses, self._aside = uses, aside

    def get(self, target: str) -> Use | None:
        with self._lock:
            return self._uses.get(target)

    def all(self) -> dict[str, Use]:
        with self._lock:
            return dict(self._uses)

    def aside(self) -> list[str]:
        """Targets whose entries do not parse."""
        with self._lock:
            return sorted(self._aside)

    def put(self, target: str, use: Use) -> None:
        """Records a target. If it raises OSError, nothing has changed."""
        with self._lock:
            self._write({**self._uses, target: use}, _without(self._aside, target))

    def drop(self, target: str) -> None:
        with self._lock:
            if target in self._uses or target in self._aside:
                self._write(_without(self._uses, target), _without(self._aside, target))

    def _write(self, uses: dict[str, Use], aside: dict[str, Any]) -> None:
        with atomic_write(self._file, fsync=True) as stream:
            json.dump({**aside, **{target: use.to_json() for target, use in uses.items()}}, stream, indent=1)
        self._uses, self._aside = uses, aside


def _without(entries: dict[str, T], target: str) -> dict[str, T]:
    return {key: value for key, value in entries.items() if key != target}


def _read(file: Path) -> dict[str, Any]:
    """Returns the raw entries. Renames a file that is not a JSON object and treats it as empty."""
    try:
        found = json.loads(file.read_text())
        if isinstance(found, dict):
            return found
        wrong = "no JSON object"
    except FileNotFoundError:
        return {}
    except (ValueError, RecursionError) as error:
        wrong = str(error)
    aside = file.with_suffix(".unreadable")  # one at most: the next replaces it
    file.replace(aside)
    log.error("cannot read %s; moved it to %s and started empty: %s", file, aside.name, wrong)
    return {}
