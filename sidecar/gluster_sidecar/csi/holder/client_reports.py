"""What a FUSE process tells the holder: `fuse_session_report` in fuse-session.c."""

from __future__ import annotations

import socket
import time
from collections.abc import Callable
from dataclasses import dataclass
from typing import Final

_LONGEST: Final = 1024


@dataclass(frozen=True, slots=True)
class Loss:
    """An open file gives EIO from now on."""

    is_lock: bool
    """False if only writes were lost."""
    pid: int
    """Of the process that opened it."""
    claim: str
    """The ID of a provisioned claim, or empty."""
    name: str


@dataclass(frozen=True, slots=True)
class Limit:
    """A claim's call has failed, because the claim keeps too much in the client."""

    option: str
    """The client's option that raises the limit, without `fuse.`."""
    value: int
    pid: int
    claim: str


@dataclass(frozen=True, slots=True)
class InUse:
    """A call was refused, because another mount uses a database or has locked a folder."""

    kind: str
    """`database` or `folder`."""
    pid: int
    claim: str
    host: str
    """The host name of the node that has that mount."""
    name: str
    """Of the folder, or of the file through which the database shares memory."""


Denial = Limit | InUse


class Reports:
    """One thread at a time calls `read`."""

    def __init__(
        self,
        connection: socket.socket,
        on_loss: Callable[[Loss], None],
        on_limit: Callable[[Denial], None] = lambda limit: None,
    ) -> None:
        self._connection, self._on_loss, self._on_limit = connection, on_loss, on_limit
        self.serves = False
        self.failure = ""
        """Why it could not take the mount over."""

    def read(self, seconds: float) -> bool:
        """Waits that long for one report. Returns whether one came."""
        self._connection.settimeout(seconds)
        try:
            kind, _, details = self._connection.recv(_LONGEST).decode(errors="replace").partition(" ")
        except TimeoutError:
            return False
        match kind:
            case "serving" | "left":
                self.serves = kind == "serving"
            case "failed":
                self.failure = details
            case "lost":
                what, pid, claim, name = details.split("/", 3)
                self._on_loss(Loss(what == "lock", int(pid), claim, name))
            case "limit":
                option, value, pid, claim = details.split("/", 3)
                self._on_limit(Limit(option, int(value), int(pid), claim))
            case "in-use":
                subject, pid, claim, host, name = details.split("/", 4)
                self._on_limit(InUse(subject, int(pid), claim, host, name))
            case "":
                time.sleep(0.01)  # the process is ending
        return bool(kind)

    def close(self) -> None:
        self._connection.close()
