"""Compares the inventories of the copies of a set. Pure."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from enum import StrEnum
from typing import Final

from gluster_sidecar.storage_node.tools.inventory import UNREADABLE, InventoryEntry, Place

Row = tuple[InventoryEntry, ...]
"""What each copy has at one place, in the order of the set."""
LOOKS: Final = 4


class DifferenceKind(StrEnum):
    """How copies can differ, the worst first."""

    NAME = "some copies do not have it"
    ENTRY = "the copies have different entries of this name"
    UNREADABLE = "a disk cannot read it"
    CONTENTS = "the contents differ"
    ATTRIBUTES = "mode, owner or extended attributes differ"


class State(StrEnum):
    STAYS = "stays"
    """GlusterFS does not know of the difference, so it heals nothing."""
    HEALS = "heals"
    """GlusterFS knows of the difference."""
    CHANGES = "changes"
    """The entry changed between all observations."""


@dataclass(frozen=True, slots=True)
class Difference:
    path: str
    what: DifferenceKind
    state: State
    row: Row


def aligned(copies: Sequence[Iterator[InventoryEntry]]) -> Iterator[Row]:
    """Merges sorted inventories into one row per place."""
    heads = [next(copy, None) for copy in copies]
    while found := [head for head in heads if head]:
        place = min(found, key=_order).place
        here = [head is not None and head.place == place for head in heads]
        yield tuple(
            head if head and at else InventoryEntry(*place) for head, at in zip(heads, here, strict=True)
        )
        heads = [next(copy, None) if at else head for copy, head, at in zip(copies, heads, here, strict=True)]


def _order(held: InventoryEntry) -> tuple[list[str], int]:
    return held.path.split("/")[1:], held.piece


def difference(row: Row, arbiter: int | None = None) -> DifferenceKind | None:
    """Returns how the copies differ, or None. `arbiter` is the index of the copy without contents."""
    data = [held for number, held in enumerate(row) if number != arbiter]
    if row[0].piece:
        row = tuple(data)  # an arbiter lists only the first piece of a file
    if any(held.contents.startswith(UNREADABLE) for held in row):
        return DifferenceKind.UNREADABLE
    if not all(held.entry for held in row) and any(held.entry for held in row):
        return DifferenceKind.CONTENTS if row[0].piece else DifferenceKind.NAME
    if len({held.entry for held in row}) > 1:
        return DifferenceKind.ENTRY
    if len({held.contents for held in data}) > 1:
        return DifferenceKind.CONTENTS
    return DifferenceKind.ATTRIBUTES if len({held.attributes for held in row}) > 1 else None


def alike(one: InventoryEntry, other: InventoryEntry) -> bool:
    """Whether two entries match. An arbiter has no contents, so it matches any contents."""
    contents = not one.contents or not other.contents or one.contents == other.contents
    return one.entry == other.entry and one.attributes == other.attributes and contents


def suspects(rows: Iterable[Row], arbiter: int | None) -> Iterator[Place]:
    """Yields the first place in each file where the copies differ. Skips the contents of a folder that is not
    the same folder on all copies."""
    known, folder = "", ""
    for row in rows:
        path, _ = row[0].place
        if path == known or (folder and path.startswith(folder)):
            continue
        if what := difference(row, arbiter):
            known = path
            yield row[0].place
            if what in (DifferenceKind.NAME, DifferenceKind.ENTRY):
                folder = f"{path}/"


def confirmed(
    places: Collection[Place],
    arbiter: int | None,
    look: Callable[[Collection[Place]], Mapping[Place, Row]],
    wait: Callable[[], None],
) -> Iterator[Difference]:
    """Yields the differences that persist in a second observation, after `wait`.

    A write reaches the copies one after the other, so any single observation may catch it halfway.
    """
    before: Mapping[Place, Row] = {}
    for number in range(LOOKS):
        if number:
            wait()
        seen, left = look(places), list[Place]()
        for place in places:
            row = seen[place]
            if (what := difference(row, arbiter)) is None:
                continue
            if any(held.marked for held in row):
                yield Difference(place[0], what, State.HEALS, row)
            elif before.get(place) == row:
                yield Difference(place[0], what, State.STAYS, row)
            elif number == LOOKS - 1:
                yield Difference(place[0], what, State.CHANGES, row)
            else:
                left.append(place)
        places, before = left, seen
        if not places:
            return


def majority(found: Difference, arbiter: int | None) -> int | None:
    """Returns the index of a data copy that matches more than half of the set, or None."""
    if found.what not in (DifferenceKind.CONTENTS, DifferenceKind.ATTRIBUTES):
        return None
    data = [number for number in range(len(found.row)) if number != arbiter]
    voters = range(len(found.row)) if found.what is DifferenceKind.ATTRIBUTES else data
    for number in data:
        votes = sum(alike(found.row[number], found.row[other]) for other in voters)
        if 2 * votes > len(found.row):
            return number
    return None
