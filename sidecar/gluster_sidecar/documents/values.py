"""Values that several kinds of objects hold, and the error for one that does not parse."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from gluster_sidecar.contract import (
    Stage,
)
from gluster_sidecar.errors import ObservationError

if TYPE_CHECKING:  # it brings urllib3 along, which `cli` does without
    from gluster_sidecar.world.kubernetes import Object

SHOWN: Final = 40
"""Characters of a value that a person is shown."""
LONGEST_COUNT: Final = 19
"""Digits of a number of bytes. Python raises ValueError for one of thousands."""


class Unreadable(ObservationError):
    """An object of ours that does not parse; which, by which key and value, and what is wrong."""

    def __init__(self, name: str, key: str, value: object, wrong: str) -> None:
        super().__init__(f"ConfigMap {name}: {key} is {repr(value)[:SHOWN]}: {wrong}")


def is_there(item: Object | None) -> bool:
    """An object that is being deleted is gone, unless a finalizer of ours is on it."""
    return item is not None and "deletionTimestamp" not in item["metadata"]


def count_of(text: str | None) -> int | None:
    """None for anything but a number that is not negative."""
    return int(text) if text and text.isdecimal() and len(text) <= LONGEST_COUNT else None


def stage_of(text: str | None) -> Stage | None:
    """None for anything but the name of a stage."""
    return Stage(text) if text in set(Stage) else None
