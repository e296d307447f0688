"""Lines that show that a long step goes on."""

from __future__ import annotations

import time
from collections.abc import Callable, Iterable, Iterator
from typing import Final, TypeVar

T = TypeVar("T")
PROGRESS_SECONDS: Final = 10.0


class Progress:
    def __init__(self, title: str, say: Callable[[str], None]) -> None:
        self.title, self._say, self._told_at = title, say, time.monotonic()

    def say(self, line: str) -> None:
        self._say(f"{self.title}: {line}")
        self._told_at = time.monotonic()

    def now_and_then(self, line: str) -> None:
        if time.monotonic() - self._told_at > PROGRESS_SECONDS:
            self.say(f"{line} so far")

    def counting(self, template: str, items: Iterable[T]) -> Iterator[T]:
        for number, item in enumerate(items):
            if number > 1:
                self.now_and_then(template.format(number))
            yield item
