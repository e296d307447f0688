"""Plans an import, restore or revert: it compares the source's files with the target PVC's, and gives each
path an `Action`. It changes no file."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from enum import StrEnum
from typing import Final

from gluster_sidecar.claims.store.tree import Names

from .entries import Entry, is_within
from .index import Index
from .progress import Progress

READERS: Final = 8


class Mode(StrEnum):
    """How much of the target may change."""

    ADD = "add"
    """Only adds what is missing."""
    OVERWRITE = "overwrite"
    """Also replaces files, but no folder: that may hold newer files."""
    MIRROR = "mirror"
    """Makes the target equal to the source."""


class Action(StrEnum):
    """What happens to one path."""

    ADD = "add"
    REPLACE = "replace"
    ADJUST = "adjust"
    """A folder gets the source's attributes."""
    CHECK = "check"
    """It looks the same, but must be fetched from the source to be sure."""
    SAME = "same"
    KEEP = "keep"
    """It differs, and the target's stays."""
    SKIP = "skip"
    """It lies in `Scope.skipped`."""
    PLACED = "placed"
    """It has been added or replaced."""
    DELETE = "delete"


NEW: Final = (Action.ADD, Action.REPLACE)
DISPLACED: Final = (Action.REPLACE, Action.DELETE)
"""The target's entry leaves its place."""
LOADED: Final = (*NEW, Action.ADJUST, Action.CHECK)
"""The source's entry must be fetched."""
_ALIKE: Final = (Action.SAME, Action.CHECK)

Equals = Callable[[Entry, Entry], bool | None]
"""Whether the source's and the target's entry are equal; None if it cannot tell. It gets only entries whose
mode, owners, size and time agree."""


@dataclass(frozen=True, slots=True)
class Scope:
    """Which paths a change concerns, and how."""

    mode: Mode
    below: Names = ()
    """The only path that is concerned."""
    skipped: frozenset[Names] = frozenset()

    def leads_to_skipped(self, names: Names) -> bool:
        """Whether this path is skipped, or is a folder above one that is."""
        return any(path[: len(names)] == names for path in self.skipped)


class Comparison:
    """Holds the entries of both sides, each tagged with its `Action`."""

    def __init__(self, scope: Scope, progress: Progress) -> None:
        self.scope, self._progress = scope, progress
        self.source, self.target = Index(), Index()

    def close(self) -> None:
        self.source.close()
        self.target.close()

    def compare(self, source: Iterable[Entry], target: Iterable[Entry], equals: Equals) -> None:
        """Lists both sides and tags each path of the source. A mirror deletes what then has no tag."""
        self.source.add(self._progress.counting("listed {} entries of the source", source))
        self.target.add(self._progress.counting("listed {} entries of the PVC", target))
        for entry, action in self._progress.counting("compared {} entries", self._actions(equals)):
            if action in _ALIKE and self.scope.mode is not Mode.ADD and not self._is_linked_alike(entry):
                action = Action.REPLACE
            self.settle(entry.names, action)
        for entry in self.target.entries("") if self.scope.mode is Mode.MIRROR else ():
            if not self.scope.leads_to_skipped(entry.names):
                self.target.tag(entry.names, Action.DELETE)

    def settle(self, names: Names, action: Action) -> None:
        """Tags the path on both sides."""
        self.source.tag(names, action)
        self.target.tag(names, action)

    def topmost(self, *actions: Action) -> Iterator[Entry]:
        """Yields the target's entries with these actions, but none in a folder that goes as a whole."""
        for entry in self.target.entries(*actions):
            if self.target.tag_of(entry.names[:-1]) not in DISPLACED:
                yield entry

    def _actions(self, equals: Equals) -> Iterator[tuple[Entry, Action]]:
        pool = ThreadPoolExecutor(READERS, "compare")
        try:
            for page in self.source.pages():
                yield from zip(page, pool.map(lambda entry: self._action(entry, equals), page), strict=True)
        finally:
            pool.shutdown(wait=False, cancel_futures=True)

    def _action(self, entry: Entry, equals: Equals) -> Action:
        if is_within(entry.names, self.scope.skipped):
            return Action.SKIP
        if (present := self.target.get(entry.names)) is None:
            return Action.ADD
        is_alike = entry.outline == present.outline
        if self.scope.mode is Mode.ADD:
            return Action.SAME if is_alike else Action.KEEP
        if is_alike and (is_equal := equals(entry, present)) is not False:
            return Action.SAME if is_equal else Action.CHECK
        if not present.is_folder:
            return Action.REPLACE
        if entry.is_folder:
            return Action.ADJUST
        stays = self.scope.mode is Mode.OVERWRITE or self.scope.leads_to_skipped(entry.names)
        return Action.KEEP if stays else Action.REPLACE

    def _is_linked_alike(self, entry: Entry) -> bool:
        """Whether its hard links agree: on both sides it is linked to the same earlier path, or to none."""
        in_source = self.source.link_with(entry, *_ALIKE)
        in_target = self.target.link_with(self.target.get(entry.names) or entry, *_ALIKE)
        return (in_source and in_source.names) == (in_target and in_target.names)
