"""Reads files from one brick of another node, past AFR, through libgfapi.

The library starts threads and never frees all of its memory, so use it only in a short-lived process.
"""

from __future__ import annotations

import ctypes
import errno
import os
import re
import tempfile
import uuid
from collections.abc import Iterator
from contextlib import contextmanager
from ctypes import c_char_p, c_int, c_int64, c_size_t, c_ssize_t, c_void_p
from dataclasses import dataclass
from functools import cache
from typing import Any, Final

_SIGNATURES: Final[dict[str, tuple[Any, ...]]] = {
    "new": (c_void_p, c_char_p),
    "set_volfile": (c_int, c_void_p, c_char_p),
    "set_logging": (c_int, c_void_p, c_char_p, c_int),
    "setfspid": (c_int, c_void_p, c_int),
    "init": (c_int, c_void_p),
    "h_create_from_handle": (c_void_p, c_void_p, c_char_p, c_int, c_void_p),
    "h_open": (c_void_p, c_void_p, c_void_p, c_int),
    "h_close": (c_int, c_void_p),
    "close": (c_int, c_void_p),
    "lseek": (c_int64, c_void_p, c_int64, c_int),
    "pread": (c_ssize_t, c_void_p, c_void_p, c_size_t, c_int64, c_int, c_void_p),
    "fgetxattr": (c_ssize_t, c_void_p, c_char_p, c_void_p, c_size_t),
}
"""The type of each function's result, and then of its arguments."""
_SECTION: Final = re.compile(r"^volume (\S+)\n.*?^end-volume\n", re.MULTILINE | re.DOTALL)
_XATTR_BYTES: Final = 256
_SCRUBBER: Final = -9
"""`GF_CLIENT_PID_SCRUB`. A brick shows that client even the bytes that fail its checksums."""


@dataclass(frozen=True, slots=True)
class ReplicaSet:
    """A replica set as a client's volfile describes it."""

    names: tuple[str, ...] = ()
    """The client names of all its bricks."""
    partners: tuple[str, ...] = ()
    """A volfile for each of the other bricks that have contents."""


def replica_set(volfile: str, own_name: str) -> ReplicaSet:
    sections = {section[1]: section[0] for section in _SECTION.finditer(volfile)}
    for text in sections.values():
        names = text.partition(" subvolumes ")[2].partition("\n")[0].split()
        if "type cluster/replicate" in text and own_name in names:
            with_contents = names[:-1] if "option arbiter-count 1" in text else names
            partners = (sections[name] for name in with_contents if name != own_name)
            return ReplicaSet(tuple(names), tuple(partners))
    return ReplicaSet()


@cache
def _library() -> ctypes.CDLL:
    return ctypes.CDLL("libgfapi.so.0", use_errno=True)


def _call(name: str, *arguments: object) -> int:
    """Raises OSError."""
    function = getattr(_library(), f"glfs_{name}")
    function.restype, *function.argtypes = _SIGNATURES[name]
    result: int | None = function(*arguments)
    if result is None or result < 0:
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))
    return result


@dataclass(frozen=True, slots=True)
class RemoteFile:
    """Methods raise OSError."""

    _handle: int

    def size(self) -> int:
        return _call("lseek", self._handle, 0, os.SEEK_END)

    def read(self, offset: int, length: int) -> bytes:
        buffer = ctypes.create_string_buffer(length)
        return ctypes.string_at(buffer, _call("pread", self._handle, buffer, length, offset, 0, None))

    def xattr(self, name: str) -> bytes:
        """Empty if the file does not have it."""
        buffer = ctypes.create_string_buffer(_XATTR_BYTES)
        try:
            length = _call("fgetxattr", self._handle, name.encode(), buffer, _XATTR_BYTES)
        except OSError as error:
            if error.errno != errno.ENODATA:
                raise
            return b""
        return ctypes.string_at(buffer, length)


class RemoteBrick:
    """Connects when it is first used."""

    def __init__(self, volfile: str) -> None:
        self._volfile, self._handle, self._is_connected = volfile, 0, False

    def _connect(self) -> None:
        self._handle = _call("new", b"partner")
        _call("setfspid", self._handle, _SCRUBBER)
        _call("set_logging", self._handle, os.devnull.encode(), 0)
        with tempfile.NamedTemporaryFile("w", dir="/run") as file:  # it has the volume's password
            print(self._volfile, file=file, flush=True)
            _call("set_volfile", self._handle, file.name.encode())
            self._is_connected = _call("init", self._handle) == 0

    @contextmanager
    def open(self, gfid: str) -> Iterator[RemoteFile]:
        """Raises OSError."""
        if not self._handle:
            self._connect()
        if not self._is_connected:
            raise OSError(errno.ENOTCONN, "its brick does not answer")
        entry = _call("h_create_from_handle", self._handle, uuid.UUID(gfid).bytes, 16, None)
        try:
            file = _call("h_open", self._handle, entry, os.O_RDONLY)
        finally:
            _call("h_close", entry)
        try:
            yield RemoteFile(file)
        finally:
            _call("close", file)
