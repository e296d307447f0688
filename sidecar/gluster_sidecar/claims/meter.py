"""The meter of a claim, through which its clients learn the limit and share their usage.

fuse-claims.c in sidecar/glusterfs has the other side. Nothing is lost with a meter: the limit is in the
record, and the usage can be counted.
"""

from __future__ import annotations

import errno
import os
import struct
from dataclasses import asdict, astuple, dataclass, replace
from pathlib import Path
from typing import Final

from .locks import Locks

FILE: Final = "meter"
NAME_BYTES: Final = 4096
"""What each name costs, besides the length of a file."""
_TERMS: Final = "user.claim.terms"
_COUNTERS: Final = "user.claim.counters"
_WANTED: Final = "user.claim.wanted"
_FORMAT: Final = struct.Struct(">QQ")
_WRITERS: Final = Locks()


@dataclass(frozen=True, slots=True)
class QuotaSettings:
    """Limit, usage correction and write freeze, set by the CSI controller."""

    limit: int = 0
    base: int = 0
    """The usage that the counters do not have."""
    hold: int = 0
    """Each new value but 0 makes the clients hold their changes for five seconds."""
    backed: int = 0
    """Unless 0: a request for more than this usage waits for the trash to make room, for up to a minute."""
    no_names: int = 0
    """Unless 0, the claim gets no new names."""


@dataclass(frozen=True, slots=True)
class Counters:
    """The clients' part: bytes, modulo 2**64."""

    taken: int = 0
    freed: int = 0

    def since(self, before: Counters) -> Counters:
        return Counters((self.taken - before.taken) % 2**64, (self.freed - before.freed) % 2**64)

    @property
    def net(self) -> int:
        """
        >>> Counters(5, 2**64 - 1).net, Counters(1, 3).net
        (6, -2)
        """
        return (self.taken - self.freed + 2**63) % 2**64 - 2**63


@dataclass(frozen=True, slots=True)
class Meter:
    folder: Path
    """The claim's."""

    def terms(self) -> QuotaSettings:
        """A meter that is missing or damaged has the limit 0."""
        try:
            limit, base, hold, *more = map(int, self._get(_TERMS).split())
        except ValueError:
            return QuotaSettings()
        return QuotaSettings(limit, base, hold, *more[:2])

    def counters(self) -> Counters:
        found = self._get(_COUNTERS)
        return Counters(*_FORMAT.unpack(found)) if len(found) == _FORMAT.size else Counters()

    def used(self) -> int:
        return max(0, self.terms().base + self.counters().net)

    def take_wanted(self) -> int:
        """Returns the bytes for which a request has waited since the last call, or 0."""
        if text := self._get(_WANTED):
            os.removexattr(self.folder / FILE, _WANTED)
        return int(text.rstrip(b"\0") or 0)

    def set(self, **values: int) -> None:
        """Changes these fields of the terms, and creates the meter if need be."""
        with _WRITERS.of(self.folder):
            before = self.terms()
            if not before.limit:
                (self.folder / FILE).touch(0o600)
            if (terms := replace(before, **values)) != before:
                text = " ".join(map(str, astuple(terms))).removesuffix(" 0 0")  # 0.2.0 reads three numbers
                os.setxattr(self.folder / FILE, _TERMS, text.encode())

    def recreate(self, terms: QuotaSettings) -> None:
        """Replaces a meter that cannot be read, such as one in split-brain."""
        with _WRITERS.of(self.folder):
            (self.folder / FILE).unlink(missing_ok=True)
        self.set(**asdict(terms))

    def _get(self, name: str) -> bytes:
        try:
            return os.getxattr(self.folder / FILE, name)
        except OSError as error:
            if error.errno in (errno.ENOENT, errno.ENODATA):
                return b""
            raise
