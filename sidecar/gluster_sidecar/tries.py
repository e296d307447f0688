"""What was tried, and when it is to be tried again: with pauses that grow. Pure."""

from __future__ import annotations

from dataclasses import dataclass, field
from datetime import datetime, timedelta
from typing import Final

from .actions import (
    CommitRemoval,
    DetachPeer,
    ForgetMember,
    HoldData,
    LiftFinalizer,
    ProbePeer,
    ReleaseData,
    RemakeMember,
    ReplaceBrick,
    ResetOption,
    RestartGlusterd,
    SetOption,
    SpendOverride,
    StartRemoval,
    Step,
    StopRemoval,
)


def trial(step: Step) -> str:
    """What a try is remembered under: whoever does the same to the same thing tries again.

    Less than the step itself: a replacement that was refused is tried with another folder.
    """
    match step:
        case SetOption(_, key, value):
            about: tuple[str, ...] = (key, value)
        case ResetOption(_, key):
            about = (key,)
        case ProbePeer(host) | DetachPeer(host):
            about = (host,)
        case HoldData() | ReleaseData() | LiftFinalizer() | RemakeMember() | ForgetMember() | SpendOverride():
            about = (str(step.node),)
        case RestartGlusterd(_, yields):
            about = ("yields",) if yields else ()
        case ReplaceBrick(_, old):
            about = (old,)
        case StartRemoval(_, bricks) | StopRemoval(_, bricks) | CommitRemoval(_, bricks):
            about = bricks
        case _:
            about = ()
    return " ".join((type(step).__name__, *about))


@dataclass(frozen=True, slots=True)
class Pauses:
    """Between two tries of the same: the first, doubled with each, up to the longest."""

    first: timedelta
    longest: timedelta
    lasts: timedelta = timedelta()
    """How long the next try may take to fail. Forgotten before that, the pause would never grow."""


REFUSED: Final = Pauses(timedelta(seconds=10), timedelta(minutes=5))
FILES_LEFT: Final = Pauses(timedelta(seconds=30), timedelta(hours=1), timedelta(days=1))
"""Files that are open, locked or written all the time are not moved."""
FILES_LEFT_BEHIND: Final = Pauses(timedelta(seconds=2), timedelta(minutes=10), timedelta(days=1))
"""On bricks that leave. The next removal moves those that were renamed during this one."""
HEAL: Final = Pauses(timedelta(seconds=30), timedelta(minutes=10))
TOGETHER: Final = Pauses(timedelta(hours=1), timedelta(hours=1))
"""Of options that were refused together: meanwhile each is tried by itself."""
YIELDED: Final = Pauses(timedelta(minutes=2), timedelta(hours=1))
"""If it did not help, glusterd rejects its peers for another reason."""


@dataclass(slots=True)
class Tries:
    """What was tried, how often, and until when it rests. Forgotten once it has rested twice as long."""

    _known: dict[str, tuple[int, datetime, datetime]] = field(default_factory=dict)
    """By `trial`: how often, until when it rests, until when it is remembered."""

    def note(self, what: str, at: datetime, pauses: Pauses) -> None:
        count = 1 + (self._known[what][0] if what in self._known else 0)
        pause = min(pauses.first * 2 ** min(count - 1, 20), pauses.longest)
        self._known[what] = count, at + pause, at + 2 * pause + pauses.first + pauses.lasts

    def forget(self, what: str) -> None:
        self._known.pop(what, None)

    def resting(self, at: datetime) -> dict[str, datetime]:
        """By `trial`, when it is to be tried again."""
        self._known = {what: tried for what, tried in self._known.items() if at < tried[2]}
        return {what: until for what, (_, until, _) in self._known.items() if at < until}
