"""Values that several kinds of objects hold, and the error for one that does not parse."""

from __future__ import annotations

from typing import Final

from gluster_sidecar.common.kube import Object
from gluster_sidecar.contract import Stage
from gluster_sidecar.errors import ObservationError

SHOWN: Final = 40
"""How many characters of a value an error message shows."""
LONGEST_COUNT: Final = 19
"""The most digits in a byte count. Python raises ValueError for thousands of digits."""


class Unreadable(ObservationError):
    """One of our objects does not parse. The message names the object, key, value and problem."""

    def __init__(self, name: str, key: str, value: object, wrong: str) -> None:
        super().__init__(f"ConfigMap {name}: {key} is {repr(value)[:SHOWN]}: {wrong}")


def is_there(item: Object | None) -> bool:
    """Whether the object exists and is not being deleted."""
    return item is not None and "deletionTimestamp" not in item["metadata"]


def count_of(text: str | None) -> int | None:
    """Parses a non-negative integer; None for anything else."""
    return int(text) if text and text.isdecimal() and len(text) <= LONGEST_COUNT else None


def stage_of(text: str | None) -> Stage | None:
    """None for anything but the name of a stage."""
    return Stage(text) if text in set(Stage) else None
