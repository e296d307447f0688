"""Replaces a file so that readers see either its old or its new text."""

from __future__ import annotations

import os
from collections.abc import Iterator
from contextlib import contextmanager
from functools import partial
from pathlib import Path
from typing import TextIO


@contextmanager
def atomic_write(
    file: Path, *, draft: Path | None = None, fsync: bool = False, private: bool = False
) -> Iterator[TextIO]:
    """Yields a stream to `draft`, which replaces `file` unless the block raises. Raises OSError.

    Without `fsync`, a power cut may leave the file empty. Only its owner can read a `private` file.
    """
    draft = draft or file.with_suffix(".new")
    if private:
        draft.unlink(missing_ok=True)  # a leftover would keep its mode
    opener = partial(os.open, mode=0o600 if private else 0o666)
    with open(draft, "x" if private else "w", opener=opener) as stream:
        yield stream
        if fsync:
            stream.flush()
            os.fsync(stream.fileno())
    draft.rename(file)
