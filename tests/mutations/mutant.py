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
    """Of `MISTAKES.md`, or the law that it breaks."""
    file: str
    was: str
    """Stands in the file, or in the package, exactly once."""
    becomes: str
    test: str
    """As pytest names it, below `tests/`."""


def mutant(row: str, module: str, was: str, becomes: str, test: str) -> Mutant:
    """Of a module of the sidecar, or of whichever module of a package of it has the text."""
    return Mutant(row, f"{SIDECAR}/{module}", was, becomes, f"sidecar/{test}")


def file_of(one: Mutant, folder: Path) -> Path | str:
    """The file that has the mutant's text; else why there is none."""
    place = folder / one.file
    files = [place] if place.is_file() else sorted(place.glob("*.py")) or [place.with_suffix(".py")]
    counts = {file: file.read_text().count(one.was) for file in files}
    if sum(counts.values()) != 1:
        return f"its text stands {sum(counts.values())} times in {one.file}"
    return max(files, key=lambda file: counts[file])
