"""What a FUSE mount needs to outlive its client, and how processes pass it on."""

from __future__ import annotations

import contextlib
import errno
import os
import select
import struct
import time
from dataclasses import astuple, dataclass
from pathlib import Path
from typing import Final

from . import rpc

ORPHAN_SECONDS: Final = 60
"""How long calls wait for the next client. After that they fail."""
LIST: Final = "sessions"
FETCH: Final = "session"
"""The methods with which a holder or a plugin offers its sessions."""

# The layout of `fuse_session_t`, in fuse-session.h.
_VERSION: Final = 1
_HEADER: Final = struct.Struct("=II")
_PHASE: Final = struct.Struct("=20xI")
_OFFERED: Final = 2
_LEFT: Final = 4
_SERVER: Final = struct.Struct("=160xI")
_FUTEX_TID_MASK: Final = 0x3FFFFFFF
_REQUESTS_START: Final = 4096
_MAX_REQUESTS: Final = 1 << 20
_REQUEST: Final = struct.Struct("=8xQ112x")
_ANSWER: Final = struct.Struct("=IiQ")
_LONGEST_REQUEST: Final = 2 << 20
_DRAIN_SECONDS: Final = 1.0


@dataclass(frozen=True, slots=True)
class Session:
    """Three descriptors. The mount is dead once no process has the first."""

    device: int
    record: int
    """A file in memory, in which the clients keep what the kernel knows."""
    mount: int
    """A copy of the mount. It can be attached once, in any mount namespace."""

    def close(self) -> None:
        for descriptor in astuple(self):
            os.close(descriptor)

    def shared(self) -> rpc.Descriptors:
        return rpc.Descriptors(map(os.dup, astuple(self)))

    def fail_requests(self) -> None:
        """For a session that no client will serve. Closing may not end it: a thread of a killed client can
        wait in the kernel for one of these requests, and keep the device open."""
        version, count = _HEADER.unpack(os.pread(self.record, _HEADER.size, 0).ljust(_HEADER.size, b"\0"))
        if version == _VERSION:
            records = os.pread(self.record, min(count, _MAX_REQUESTS) * _REQUEST.size, _REQUESTS_START)
            for (unique,) in _REQUEST.iter_unpack(records):
                self._fail(unique)
        os.set_blocking(self.device, False)
        end = time.monotonic() + _DRAIN_SECONDS
        with contextlib.suppress(OSError):
            while time.monotonic() < end and select.select([self.device], [], [], 0.1)[0]:
                request = os.read(self.device, _LONGEST_REQUEST).ljust(_REQUEST.size)
                self._fail(*_REQUEST.unpack_from(request))

    def _fail(self, unique: int) -> None:
        with contextlib.suppress(OSError):  # it has its answer, or needs none
            if unique:
                os.write(self.device, _ANSWER.pack(_ANSWER.size, -errno.ENOTCONN, unique))


@dataclass(frozen=True, slots=True)
class Offer:
    """The answer to `LIST`."""

    sessions: dict[str, str]
    """For each client's key, a text that changes when the session must be fetched again."""
    is_leaving: bool = False


def has_server(record: int) -> bool:
    """Whether a client of any pod serves the session. The kernel clears a dead owner of a robust mutex."""
    (futex,) = _SERVER.unpack(os.pread(record, _SERVER.size, 0).ljust(_SERVER.size, b"\0"))
    return bool(futex & _FUTEX_TID_MASK)


def hand_over_steps(record: int) -> int:
    """How far a hand-over has come: 0 unless a client has paused for a successor that does not serve yet."""
    (phase,) = _PHASE.unpack(os.pread(record, _PHASE.size, 0).ljust(_PHASE.size, b"\0"))
    return max(0, min(int(phase), _LEFT) - _OFFERED + 1)


def offer_at(socket: Path) -> Offer:
    """Raises rpc.NotListening or another Refusal."""
    answer = rpc.call(socket, LIST, rpc.HOLDER, rpc.PING_SECONDS)
    return Offer(answer["sessions"], answer["is_leaving"])


def fetch(socket: Path, key: str) -> Session:
    """Raises Refusal."""
    return Session(*rpc.call(socket, FETCH, rpc.HOLDER, rpc.PING_SECONDS, key=key))
