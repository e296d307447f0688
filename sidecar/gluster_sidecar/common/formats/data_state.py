"""The state of the volume as its users see it, and the messages that report it. Pure."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from enum import StrEnum
from typing import Final


class DataState(StrEnum):
    """The state of a replica set, or of a claim. From best to worst."""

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


def worst(states: Iterable[DataState]) -> DataState:
    return max(states, key=[*DataState].index, default=DataState.WELL)


def state_of_claim(home: int | None, sets: Sequence[DataState]) -> DataState:
    """A single state stands for all sets."""
    return sets[home - 1] if home and home <= len(sets) else worst(sets)


def states_text(sets: Sequence[DataState]) -> str:
    """
    >>> states_text([DataState.WELL] * 2), states_text([DataState.WELL, DataState.FULL])
    ('well', 'well full')
    """
    return " ".join(sets) if len(set(sets)) > 1 else worst(sets).value


def parse_states(text: str) -> tuple[DataState, ...]:
    """Reverses `states_text`. Any other text says that all is well."""
    words = text.split()
    return tuple(map(DataState, words)) if words and {*words} <= {*DataState} else (DataState.WELL,)
