"""Enumerates all short operation sequences on a small folder, to cut the power after each. This follows B3
(Mohan et al., "Finding Crash-Consistency Bugs with Bounded Black-Box Crash Testing", OSDI 2018).

Needs only plain Python, because it runs on a client's machine. Prints the results of each sequence as JSON:

    python3 -m chaos.sequences FOLDER start|run NUMBER...
"""

from __future__ import annotations

import itertools
import json
import os
import sys
import time
from collections.abc import Iterator
from typing import Final

from chaos.files import Files, Operation
from chaos.scan import name_of
from chaos.writer import perform

MOST: Final = 3
"""The maximum number of operations in a sequence, not counting the final fsync."""
START: Final = (
    Operation(1, "create", "a", value=1),
    Operation(2, "create", "b", value=512),
    Operation(3, "mkdir", "d"),
    Operation(4, "create", "d/c", value=1),
    Operation(5, "mkdir", "g"),
)
"""The initial, synced contents of each folder."""
CHANGES: Final = (
    Operation(0, "create", "n", value=8),
    Operation(0, "append", "a", value=8),
    Operation(0, "overwrite", "b", value=1),
    Operation(0, "rename", "a", "b"),
    Operation(0, "rename", "a", "m"),
    Operation(0, "rename", "d", "e"),
    Operation(0, "rename", "d/c", "k"),
    Operation(0, "link", "a", "l"),
    Operation(0, "unlink", "a"),
    Operation(0, "unlink", "d/c"),
    Operation(0, "mkdir", "f"),
    Operation(0, "rmdir", "g"),
    Operation(0, "chmod", "a", value=0o600),
)

Sequence = tuple[Operation, ...]


def sequences() -> Iterator[Sequence]:
    """Yields each valid sequence without an fsync, with one of the last file, and with one of its folder."""
    for length in range(1, MOST + 1):
        for chosen in itertools.product(CHANGES, repeat=length):
            numbered = tuple(one._replace(number=n) for n, one in enumerate(chosen, len(START) + 1))
            if (files := after(numbered)) is None:
                continue
            yield numbered
            last = numbered[-1]
            path = last.to or last.path
            for synced in (path, path.rpartition("/")[0]):
                if synced in ("", *files.paths()):
                    yield (*numbered, Operation(len(START) + 1 + length, "fsync", synced))


def after(chosen: Sequence) -> Files | None:
    """Returns the state after the operations, or None if one of them would fail."""
    files = Files()
    for operation in (*START, *chosen):
        made = operation.to if operation.kind == "link" else operation.path
        if operation.kind in ("create", "mkdir", "link") and made in files.paths():
            return None
        try:
            effects = files.effects(operation)
        except KeyError:
            return None
        for effect in effects:
            files.apply(effect)
    return files


def run(operations: Sequence) -> list[tuple[float, float, str]]:
    """Runs operations in the working directory until one fails. Returns each one's start, end and error."""
    said = list[tuple[float, float, str]]()
    for operation in operations:
        asked, error = time.monotonic(), ""
        try:
            perform(operation)
        except OSError as failure:
            error = name_of(failure)
        said.append((asked, time.monotonic(), error))
        if error:
            break
    return said


def main(folder: str, what: str, *numbers: str) -> None:
    os.umask(0)
    known = list(sequences())
    found = []
    for number in numbers:
        place = os.path.join(folder, number)
        if what == "start":
            os.mkdir(place)
        os.chdir(place)
        found.append(run(START if what == "start" else known[int(number)]))
    print(json.dumps(found))


if __name__ == "__main__":
    main(*sys.argv[1:])
