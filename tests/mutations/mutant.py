"""A mistake that is put into the code, and the test that must then fail."""

from __future__ import annotations

from dataclasses import dataclass
from pathlib import Path
from typing import Final

ROOT: Final = Path(__file__).resolve().parents[2]
SIDECAR: Final = "sidecar/gluster_sidecar"


@dataclass(frozen=True)
class Mutant:
    row: str
    """The row of `MISTAKES.md`, or the invariant that the mutant breaks."""
    file: str
    was: str
    """The text to replace. It occurs exactly once in the file or package."""
    becomes: str
    test: str
    """The pytest node ID, relative to `tests/`."""


def mutant(row: str, module: str, was: str, becomes: str, test: str) -> Mutant:
    """Returns a mutant of a sidecar module. For a package, it changes the module that contains the text."""
    return Mutant(row, f"{SIDECAR}/{module}", was, becomes, f"sidecar/{test}")


def file_of(one: Mutant, folder: Path) -> Path | str:
    """Returns the file that contains the mutant's text, or an error message."""
    place = folder / one.file
    files = [place] if place.is_file() else sorted(place.glob("*.py")) or [place.with_suffix(".py")]
    counts = {file: file.read_text().count(one.was) for file in files}
    if sum(counts.values()) != 1:
        return f"its text stands {sum(counts.values())} times in {one.file}"
    return max(files, key=lambda file: counts[file])
