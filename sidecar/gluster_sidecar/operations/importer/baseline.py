"""Tells an import which files of the PVC are only its own earlier copies.

Each run leaves a digest of all files' attributes. If the next finds the same, nobody else has changed any.
"""

from __future__ import annotations

import hashlib
import json
import stat
from collections.abc import Iterable, Iterator
from contextlib import suppress
from dataclasses import dataclass

from gluster_sidecar.codec import decode, encode
from gluster_sidecar.operations.changes.comparison import DISPLACED, Action, Comparison
from gluster_sidecar.operations.changes.entries import Entry
from gluster_sidecar.operations.changes.index import Index
from gluster_sidecar.operations.changes.plan import Amount, amount
from gluster_sidecar.operations.imports import Target


@dataclass(frozen=True, slots=True)
class Baseline:
    source: str = ""
    digest: str = ""
    foreign_until: int = 0
    """The latest time of change of any file that is not known to be such a copy."""
    was_used: bool = False
    """Whether anything else has changed the PVC since its first import."""

    @classmethod
    def parse(cls, text: str, source: str) -> Baseline:
        with suppress(ValueError):
            if (baseline := decode(cls, json.loads(text))).source == source:
                return baseline
        return cls()

    def text(self) -> str:
        return json.dumps(encode(self))


class EarlierCopies:
    def __init__(self, comparison: Comparison, about: Target, *, has_writers: bool) -> None:
        self._source, self._target, self._about = comparison.source, comparison.target, about
        self._baseline, self._has_writers = Baseline.parse(about.baseline, about.source), has_writers
        self._is_intact = self._baseline.digest == digest(self._target.entries())
        self._has_source_shrunk = self._lost_by_source().is_much_of(amount(self._target))

    @property
    def was_used(self) -> bool:
        """Whether the PVC is known to have been changed by anything else since its first import."""
        is_explained = self._is_intact or self._about.was_interrupted or not self._baseline.digest
        return self._baseline.was_used or not is_explained

    def is_copy(self, entry: Entry) -> bool:
        if self._has_writers or not self._is_intact or entry.is_folder:
            return False
        listed = self._target.get(entry.names)
        return (
            listed is not None
            and stamp(listed) == stamp(entry)
            and entry.changed > self._baseline.foreign_until
        )

    def is_expendable(self, entry: Entry) -> bool:
        """A source that has shrunk or gone back in time may have lost its disk, which makes this the last
        copy. A file with several names changes its stamp when the first of them is replaced."""
        if self._has_source_shrunk or entry.links > 1 or (newer := self._source.get(entry.names)) is None:
            return False
        is_same_kind = stat.S_IFMT(newer.mode) == stat.S_IFMT(entry.mode)
        return is_same_kind and newer.modified >= entry.modified and self.is_copy(entry)

    def work(self) -> Amount:
        """Returns the displaced files that no import can have put there: those that are newer than the
        source, or were written in place. This only decides whether to ask, not what is set aside."""
        work, newest = Amount(), max(entry.modified for entry in self._source.entries())
        for entry in self._target.entries(*DISPLACED):
            original = self._source.get(entry.names)
            is_newer = entry.modified > (original.modified if original else newest)
            if not (entry.is_folder or self.is_copy(entry)) and (is_newer or entry.modified == entry.changed):
                work.add(entry)
        return work

    def next_baseline(self, present: Iterable[Entry], placed: Index, renamed: Index) -> Baseline:
        foreign_until, was_used = 0, self.was_used

        def noting() -> Iterator[Entry]:
            nonlocal foreign_until, was_used
            for entry in present:
                known = (new := placed.get(entry.names)) or self._target.get(entry.names)
                is_as_known = known and (known.outline, known.inode) == (entry.outline, entry.inode)
                # A rewrite can keep the outline. A file with several names is never expendable anyway.
                is_untouched = new and (
                    entry.links > 1 or (renamed.get(entry.names) or new).changed == entry.changed
                )
                is_new_copy = is_as_known and is_untouched and not self._has_writers
                if not (entry.is_folder or is_new_copy or self.is_copy(entry)):
                    foreign_until, was_used = max(foreign_until, entry.changed), was_used or not is_as_known
                yield entry

        total = digest(noting())
        return Baseline(self._about.source, total, foreign_until, was_used)

    def _lost_by_source(self) -> Amount:
        lost = amount(self._target, "", Action.DELETE)
        for entry in self._target.entries(Action.REPLACE):
            lost.bytes += max(0, entry.size - (self._source.get(entry.names) or entry).size)
        return lost


def stamp(entry: Entry) -> tuple[object, ...]:
    """Changes with each change of a file, and is the same through any mount."""
    return (entry.names,) if entry.is_folder else (entry.names, entry.outline, entry.inode, entry.changed)


def digest(entries: Iterable[Entry]) -> str:
    total = hashlib.sha256()
    for entry in entries:
        total.update(ascii(stamp(entry)).encode())
    return total.hexdigest()[:32]
