"""Makes a copy show one instant of a claim whose pods keep writing.

The proof is a survey that begins after all reading and finds each stamp as it was before its file was read.
Holding the writers only makes such a survey likely. So a writer that ignores the hold, such as an old client,
can delay a snapshot but cannot tear it.
"""

from __future__ import annotations

import math
import secrets
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from datetime import datetime
from typing import Final

from gluster_sidecar.errors import SidecarError

from .copier import Copier, Stage
from .files import Pace
from .locks import Locks
from .meter import Meter
from .tree import Survey, survey

NOTICE_SECONDS: Final = 0.5
"""A client that keeps writing learns of a hold within this time."""
RENEW_SECONDS: Final = 2.0
TICK_SECONDS: Final = 0.02
"""More than a tick of a brick's clock, so that a write after the copy cannot get the surveyed time."""
MOST_PASSES: Final = 8
PROGRESS: Final = 0.7
"""Passes go on while each takes less than this share of the one before."""
_HOLDS: Final = Locks()


class SourceChangedError(SidecarError):
    """No instant could be proven this time."""


@dataclass(slots=True)
class PointInTimeCopy:
    copier: Copier
    meter: Meter
    """The source's."""
    hold_seconds: float
    clock: Callable[[], datetime]
    paced: Pace
    unpaced: Pace
    """For the pass in which writers wait."""
    latest: Survey | None = None
    held: float = 0.0
    """How long the writers were held in the last call."""

    def copy(self) -> datetime:
        """Returns the instant that the copy shows. Raises SourceChangedError; another call goes on from
        there."""
        before, self.held = math.inf, 0.0
        for number in range(1, MOST_PASSES + 1):
            began = time.monotonic()
            instant, found = self._survey()
            if self.copier.has(found):
                return instant
            self.copier.update(found, self.paced)
            took = time.monotonic() - began
            if number > 1 and (took > PROGRESS * before or took < self.hold_seconds / 10):
                break
            before = took
        if took + NOTICE_SECONDS > self.hold_seconds:
            raise SourceChangedError(f"a pass over its changes takes {took:.0f} s, {self._ways()}")
        instant, stage = self._last_pass()
        if stage:
            self.copier.update(stage.survey, self.paced, stage)
            if not self.copier.has(stage.survey):
                raise SourceChangedError("a part of the copy has vanished")
        return instant

    def _last_pass(self) -> tuple[datetime, Stage | None]:
        """Returns the instant, and what is yet to be written. The writers need not wait for that."""
        stage = None
        with self._hold() as end:
            time.sleep(NOTICE_SECONDS)
            while time.monotonic() < end:
                instant, found = self._survey()
                if self.copier.has(found):
                    return instant, None
                if stage and stage.survey == found:
                    return instant, stage
                if not (stage := self.copier.stage(found)):
                    self.copier.update(found, self.unpaced)
        raise SourceChangedError(f"it kept changing while its writers were held, {self._ways()}")

    def _survey(self) -> tuple[datetime, Survey]:
        instant, self.latest = self.clock(), survey(self.copier.source)
        if not self.latest.is_sure:
            raise SourceChangedError(
                "the volume is being healed or upgraded, so changes may be missed; waiting"
            )
        time.sleep(TICK_SECONDS)
        return instant, self.latest

    def _ways(self) -> str:
        return (
            f"and holdSeconds is {self.hold_seconds:.0f}: raise that parameter of the class, pause the"
            " writers, or replace the old clients that `kubectl gluster status` names"
        )

    @contextmanager
    def _hold(self) -> Iterator[float]:
        """Holds the writers until the block ends, and at most until the time that it yields."""
        done = threading.Event()

        def renew(end: float) -> None:
            with suppress(OSError):  # the clients end the hold by themselves
                while not done.wait(min(RENEW_SECONDS, end - time.monotonic())) and time.monotonic() < end:
                    self.meter.set(hold=secrets.randbits(62) + 1)
                self.meter.set(hold=0)

        with _HOLDS.of(self.meter):
            began = time.monotonic()
            self.meter.set(hold=secrets.randbits(62) + 1)
            renewer = threading.Thread(target=renew, args=[began + self.hold_seconds], name="hold")
            renewer.start()
            try:
                yield began + self.hold_seconds
            finally:
                done.set()
                renewer.join()
                self.held = min(time.monotonic() - began, self.hold_seconds)
