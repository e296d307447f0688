"""The system calls that `os` lacks."""

from __future__ import annotations

import ctypes
import os
from typing import Final

_LIBC: Final = ctypes.CDLL(None, use_errno=True)


def call(function: str, *arguments: object, filename: str | None = None) -> None:
    """Raises OSError unless it returns 0."""
    if getattr(_LIBC, function)(*arguments):
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()), filename)
