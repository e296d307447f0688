"""Numbers the steps of `make up`, and estimates the time that is left."""

from __future__ import annotations

import math
import shutil
import threading
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from typing import Final

from lab.tools import apt, cache, programs
from lab.tools.progress import Progress, Say

SLOW_HOST: Final = 2
"""How many times as long a start takes on slow or busy cores."""
REMINDER_SECONDS: Final = 60.0


@dataclass(frozen=True)
class Step:
    title: str
    seconds: float
    """A rough share of the time that lab/README.md gives for a start on two idle cores."""


CLUSTER: Final = Step("starting Kubernetes", 20)
STORAGE: Final = Step("installing the storage with `pulumi up`", 45)
EXAMPLE: Final = Step("trying the storage", 15)


def builds() -> Step:
    """Returns the first step, whose length depends on what the host and the cache have."""
    shares = (
        (60, not apt.missing()),
        (30, _is_cached("kubernetes")),
        (100, programs.CSI.folder.is_dir()),
        (100, _is_cached("pulumi") or shutil.which("pulumi")),
        (230, _is_cached("images")),
    )
    return Step("getting tools and images", 10 + sum(seconds for seconds, present in shares if not present))


def _is_cached(kind: str) -> bool:
    return any(folder.suffix != ".new" for folder in cache.root().glob(f"{kind}-*"))


@dataclass(frozen=True)
class Plan:
    steps: Sequence[Step]
    say: Say

    def line(self, step: Step, elapsed: float = 0) -> str:
        """Describes a step that has run for `elapsed` seconds. The time left includes all later steps."""
        number = self.steps.index(step) + 1
        heading = f"Step {number} of {len(self.steps)}: {step.title}"
        if elapsed > step.seconds * SLOW_HOST:
            return f"{heading} (taking longer than expected)"
        later = sum(following.seconds for following in self.steps[number:])
        least = max(round((max(step.seconds - elapsed, 0) + later) / 60), 1)
        most = math.ceil(((step.seconds + later) * SLOW_HOST - elapsed) / 60)
        return f"{heading} (about {f'{least} to {most} minutes' if most > 1 else 'a minute'} left)"

    def begin(self, step: Step) -> None:
        self.say(self.line(step))

    @contextmanager
    def counting_down(self, step: Step) -> Iterator[None]:
        """Begins a long step, and repeats its line with the time that is then left."""
        progress, ended = Progress(step.title, self.say), threading.Event()

        def remind() -> None:
            while not ended.wait(REMINDER_SECONDS):
                progress.done(self.line(step, progress.elapsed))  # in place of a build's live line

        self.begin(step)
        reminder = threading.Thread(target=remind, daemon=True)
        reminder.start()
        try:
            yield
        finally:
            ended.set()
            reminder.join()
