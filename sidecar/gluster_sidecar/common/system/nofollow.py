"""Opens directories in which others can plant symbolic links."""

from __future__ import annotations

import os
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from typing import Final

DIRECTORY_FLAGS: Final = os.O_DIRECTORY | os.O_NOFOLLOW | os.O_CLOEXEC


@contextmanager
def open_directory(
    top: str | os.PathLike[str], names: Sequence[str], flags: int, *, dir_fd: int | None = None
) -> Iterator[int]:
    """Yields a descriptor of the directory `names` below `top`. Raises OSError.

    Follows no symbolic link, because any writer to the volume could point one outside of it. The parents are
    opened with O_PATH, which asks no brick to open anything.
    """
    handle = os.open(top, DIRECTORY_FLAGS | (os.O_PATH if names else flags), dir_fd=dir_fd)
    try:
        for depth, name in enumerate(names, 1):
            child = os.open(
                name, DIRECTORY_FLAGS | (flags if depth == len(names) else os.O_PATH), dir_fd=handle
            )
            os.close(handle)
            handle = child
        yield handle
    finally:
        os.close(handle)
