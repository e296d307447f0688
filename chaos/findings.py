"""What is wrong with a file or a name, in words. Pure."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Set
from dataclasses import dataclass
from enum import StrEnum

from chaos.contents import HOLE, Run


class Kind(StrEnum):
    LOST = "lost"
    DOUBLED = "doubled"
    UNREADABLE = "unreadable"
    BACK = "came back"
    """What was deleted or overwritten is there again."""
    ATTRIBUTE = "wrong attribute"
    STRANGE = "strange"
    """Nobody wrote it."""
    HUNG = "hung"
    """An operation has no answer long after the last fault."""


@dataclass(frozen=True)
class Finding:
    """A promise that was not kept."""

    kind: Kind
    path: str
    said: str


def of_content(
    path: str, wanted: tuple[Run, ...], found: tuple[Run, ...], perhaps: Set[str], before: Set[str]
) -> Iterator[Finding]:
    """Yields the differences between a file's content and what was acknowledged.

    `perhaps`: writes that may be complete, partial, zeroed or missing. `before`: writes that were
    overwritten.
    """
    if perhaps:
        wanted, found = (
            tuple(run for run in runs if run[0] not in {HOLE, *perhaps}) for runs in (wanted, found)
        )
    if wanted == found:
        return
    want, have = _count(wanted), _count(found)
    lost = {word: f"{count - have[word]} of {count}" for word, count in want.items() if have[word] < count}
    more = sorted(word for word, count in want.items() if have[word] > count)
    others = sorted(have.keys() - want.keys())
    if lost:
        said = ", ".join(f"{blocks} blocks of write {word}" for word, blocks in lost.items())
        yield Finding(Kind.LOST, path, f"its content lacks {said}")
    if more:
        yield Finding(Kind.DOUBLED, path, f"its content has more than was written of {_writes(more)}")
    if old := [word for word in others if word in before]:
        yield Finding(Kind.BACK, path, f"its content has {_writes(old)}, which another write replaced")
    if strange := [word for word in others if word not in before]:
        yield Finding(Kind.STRANGE, path, f"its content has {_writes(strange)}, which nobody wrote there")
    if not (lost or more or others):
        yield Finding(Kind.STRANGE, path, "the writes of its content are in another order")


def _count(runs: tuple[Run, ...]) -> Counter[str]:
    total: Counter[str] = Counter()
    for word, count in runs:
        total[word] += count
    return total


def _writes(words: list[str]) -> str:
    return ", ".join("zeros" if word == HOLE else f"write {word}" for word in words)
