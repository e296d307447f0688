"""The meter of a claim, through which its clients learn the limit and share their usage.

fuse-meter.c in sidecar/glusterfs has the other side. Nothing is lost with a meter: the limit is in the
record, and the usage can be counted.
"""

from __future__ import annotations

import errno
import fcntl
import os
import struct
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager, suppress
from dataclasses import asdict, astuple, dataclass, replace
from pathlib import Path
from typing import Final

from gluster_sidecar.common.system.file_locks import try_lock

from .locks import Locks

FILE: Final = "meter"
NAME_BYTES: Final = 4096
"""What each name costs, besides the length of a file."""
LINK_BYTES: Final = 64
"""What a name costs a snapshot whose file an earlier one has too: its entry in the folder."""
_TERMS: Final = "user.claim.terms"
_COUNTERS: Final = "user.claim.counters"
_INODES: Final = "user.claim.inodes"
_WANTED: Final = "user.claim.wanted"
_SIGNALS: Final = "user.claim.signals"
_AUDIT: Final = "user.claim.audit"
_BLANK: Final = "user.claim.blank"
_BYPASSED: Final = "user.claim.bypassed"
_FORMAT: Final = struct.Struct(">QQ")
_INODES_FORMAT: Final = struct.Struct(">3Q")
_SIGNALS_FORMAT: Final = struct.Struct(">5Q")
_AUDIT_FORMAT: Final = struct.Struct(">10Q?ddQQ")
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
    inode_base: int = 0
    """The inodes that the counters do not have."""
    inode_share: int = 0
    """The total that `df -i` shows."""
    per_folder: int = 0
    """The inodes that a folder takes. It is 0 until the claim's inodes are known."""


@dataclass(frozen=True, slots=True)
class Counters:
    """The clients' part: bytes or inodes, modulo 2**64."""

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

    @property
    def turnover(self) -> int:
        return (self.taken + self.freed) % 2**64


@dataclass(frozen=True, slots=True)
class Signals:
    """Sums to which the clients add, modulo 2**64."""

    even: int = 0
    odd: int = 0
    """The two buckets for the tickets of clients that write."""
    alarms: int = 0
    """Grows when a client has lost touch with the meter or with a replica set."""
    races: int = 0
    """Grows when a client frees a file while another has a ticket."""
    turnover: int = 0
    """The part of the counters' that clients with tickets have added."""


@dataclass(frozen=True, slots=True)
class Audit:
    """What the controller remembers of a meter. The clients read the first three fields."""

    even: int = 0
    odd: int = 0
    """What the buckets have without the tickets of living clients."""
    turn: int = 0
    """Its last bit names the bucket for the tickets."""
    alarms: int = 0
    races: int = 0
    uncounted: int = 0
    outage: int = 0
    """`alarms`, `races`, `uncounted` and `outage` are the last values that were seen."""
    doubts: int = 1
    suspicions: int = 0
    """These two number the reasons for a count that none has answered. A suspicion is less urgent."""
    serial: int = 0
    """New with each count."""
    is_rough: bool = False
    """Whether the last count ran beside changes, in which an error of the meter may hide."""
    counted_at: float = 0.0
    """In seconds since the epoch."""
    took: float = 0.0
    inodes: int = 0
    """What its files and folders take on one copy of each replica set."""
    turnover: int = 0
    """That of the counters when the last count began."""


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
        return QuotaSettings(limit, base, hold, *more[:5])

    def counters(self) -> Counters:
        found = self._get(_COUNTERS)
        return Counters(*_FORMAT.unpack(found)) if len(found) == _FORMAT.size else Counters()

    def used(self) -> int:
        return max(0, self.terms().base + self.counters().net)

    def inode_counters(self) -> Counters:
        return Counters(*self._inodes()[:2])

    def inodes(self) -> int | None:
        """Returns None until they have been counted."""
        terms = self.terms()
        return max(0, terms.inode_base + self.inode_counters().net) if terms.per_folder else None

    def uncounted(self, counters: Counters) -> int:
        """Returns the part of the counters' turnover from clients that count no inodes."""
        return (counters.turnover - self._inodes()[2]) % 2**64

    def _inodes(self) -> tuple[int, ...]:
        found = self._get(_INODES)
        return _INODES_FORMAT.unpack(found) if len(found) == _INODES_FORMAT.size else (0, 0, 0)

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
                text = " ".join(map(str, astuple(terms)))
                os.setxattr(self.folder / FILE, _TERMS, text.encode())

    def recreate(self, terms: QuotaSettings) -> None:
        """Replaces a meter that cannot be read, such as one in split-brain."""
        with _WRITERS.of(self.folder):
            (self.folder / FILE).unlink(missing_ok=True)
        self.set(**asdict(terms))

    def signals(self) -> Signals:
        found = self._get(_SIGNALS)
        return Signals(*_SIGNALS_FORMAT.unpack(found)) if len(found) == _SIGNALS_FORMAT.size else Signals()

    def audit(self) -> Audit | None:
        found = self._get(_AUDIT)
        return Audit(*_AUDIT_FORMAT.unpack(found)) if len(found) == _AUDIT_FORMAT.size else None

    def begin_audit(self, audit: Audit) -> None:
        self.prepare_sums()
        self.set_audit(audit)

    def prepare_sums(self) -> None:
        """Clients add to these only once they exist, or a full disk could refuse the charges beside them."""
        for name, layout in ((_SIGNALS, _SIGNALS_FORMAT), (_INODES, _INODES_FORMAT)):
            if not self._get(name):
                os.setxattr(self.folder / FILE, name, bytes(layout.size))

    def set_audit(self, audit: Audit) -> None:
        os.setxattr(self.folder / FILE, _AUDIT, _AUDIT_FORMAT.pack(*astuple(audit)))

    def is_blank(self) -> bool:
        """Whether it was made for files that nobody has counted."""
        return bool(self._get(_BLANK))

    def set_blank(self, is_blank: bool) -> None:
        if is_blank:
            (self.folder / FILE).touch(0o600)
            os.setxattr(self.folder / FILE, _BLANK, b"1")
        elif self.is_blank():
            os.removexattr(self.folder / FILE, _BLANK)

    @contextmanager
    def bypassed(self) -> Iterator[None]:
        """For a Job that renames files into the claim or out of it, which no client charges. The claim is
        counted once the block has ended, or the Job has died."""
        with ExitStack() as stack:
            with suppress(FileNotFoundError):  # a new meter begins with a count
                fcntl.flock(file := stack.enter_context((self.folder / FILE).open()), fcntl.LOCK_SH)
                os.setxattr(file.fileno(), _BYPASSED, b"1")
            yield

    def end_bypass(self, note: Callable[[], None]) -> None:
        """Calls `note` if a Job has bypassed the meter, and none still does."""
        if self._get(_BYPASSED):
            with self.without_jobs() as is_alone:
                if is_alone:
                    note()
                    os.removexattr(self.folder / FILE, _BYPASSED)

    @contextmanager
    def without_jobs(self) -> Iterator[bool]:
        """Yields False if a Job bypasses the meter. Otherwise none begins to before the block ends."""
        with (self.folder / FILE).open("r+") as file:
            yield try_lock(file.fileno())

    def _get(self, name: str) -> bytes:
        try:
            return os.getxattr(self.folder / FILE, name)
        except OSError as error:
            if error.errno in (errno.ENOENT, errno.ENODATA):
                return b""
            raise
