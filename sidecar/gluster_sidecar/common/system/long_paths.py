"""Reaches paths that are too long for one system call."""

from __future__ import annotations

import os
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from typing import Final

LONGEST: Final = 3072
"""Bytes. Linux takes 4,096, which leaves room for a caller to append a name."""


def is_long(path: str) -> bool:
    return len(os.fsencode(path)) > LONGEST


@contextmanager
def shortened(path: str) -> Iterator[str]:
    """Yields a path to the same entry, through open folders if it `is_long`. Raises OSError."""
    rest = os.fsencode(path)
    with ExitStack() as folders:
        while len(rest) > LONGEST:
            cut = rest.rindex(b"/", 0, LONGEST)
            folders.callback(os.close, folder := os.open(rest[:cut], os.O_RDONLY | os.O_DIRECTORY))
            rest = b"/proc/self/fd/%d%b" % (folder, rest[cut:])
        yield os.fsdecode(rest)
