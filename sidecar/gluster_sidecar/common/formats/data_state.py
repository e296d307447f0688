"""The state of the volume as its users see it, and the messages that report it. Pure."""

from __future__ import annotations

from collections.abc import Mapping
from enum import StrEnum
from typing import Final


class DataState(StrEnum):
    """The state of the worst replica set, because every claim's files are spread over all sets."""

    WELL = "well"
    DEGRADED = "degraded"
    """A set is down to one complete copy."""
    FULL = "full"
    UNAVAILABLE = "unavailable"
    """Too few copies of a set run."""


WORDS: Final[Mapping[DataState, tuple[str, str]]] = {
    DataState.WELL: (
        "StorageRecovered",
        "all files can be read and written, and no file is down to its last copy any more",
    ),
    DataState.DEGRADED: (
        "StorageDegraded",
        "all files can be read and written, but some have only one complete copy left; the others are"
        " restored as soon as their storage nodes are back",
    ),
    DataState.FULL: (
        "StorageFull",
        "disks of the volume are full: some writes fail; delete files, or ask the operator of the storage for"
        " more room",
    ),
    DataState.UNAVAILABLE: (
        "StorageUnavailable",
        "some files can be neither read nor written until enough of their copies are back",
    ),
}
"""Reason and message of an Event."""
