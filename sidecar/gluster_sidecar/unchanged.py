"""What has not changed since the last observation is not parsed again. Pure.

A mirror replaces an object that changes, and `Cli` gives the same tree for the same answer. So identity
tells.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from operator import is_
from typing import Generic, TypeVar

A = TypeVar("A")
T = TypeVar("T")


class Each(Generic[A, T]):
    """`read`, for objects that nobody changes. It remembers those of this observation and of the last."""

    def __init__(self, read: Callable[[A], T]) -> None:
        self._read = read
        # Each object is kept beside its result, so that no other one gets its id.
        self._last: dict[int, tuple[A, T]] = {}
        self._now: dict[int, tuple[A, T]] = {}
        self._list: tuple[Sequence[A], list[T]] = (), []

    def of(self, items: Sequence[A]) -> Sequence[T]:
        """The results for all objects of an observation."""
        before, found = self._list
        if len(items) != len(before) or not all(map(is_, items, before)):
            found = list(map(self.again(), items))
            self._list = tuple(items), found
        return found

    def again(self) -> Callable[[A], T]:
        """Begins an observation."""
        self._last, self._now = self._now, {}
        return self._one

    def _one(self, item: A) -> T:
        key = id(item)
        self._now[key] = found = self._last.get(key) or (item, self._read(item))
        return found[1]


class Last(Generic[T]):
    """`read`, which is called again only for other arguments than its last."""

    def __init__(self, read: Callable[..., T]) -> None:
        self._read = read
        self._last: tuple[tuple[object, ...], T] | None = None

    def __call__(self, *arguments: object) -> T:
        if self._last is None or not all(map(is_, arguments, self._last[0])):
            self._last = arguments, self._read(*arguments)
        return self._last[1]
