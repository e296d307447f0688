"""Converts the logs of all contenders to rounds for a linearizability checker. Pure."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from itertools import zip_longest

from chaos import journal
from chaos.contender import LOCK, NAMES, NOTE, ROUNDS_PER_FOLDER, Asked
from chaos.scan import Tree, parse

DONE, REFUSED, UNKNOWN = "done", "refused", "unknown"
NOBODY_KNOWS = -1
"""Stands for any file whose creation was not acknowledged."""
LOST = -2
"""Stands for a missing file. No operation creates a file with this number."""
LOCKED = "contents of the lock file"
PLACES = (*NAMES, LOCK, LOCKED, NOTE)
UNDER_LOCK = ("get", "put", "replace")

Periods = Sequence[tuple[float, float]]
Round = dict[str, object]
"""The input format of lab/tools/linearizable."""


@dataclass(frozen=True)
class Answered:
    """One operation. Times are seconds of the monotonic clock."""

    contender: int
    """Numbered from 1."""
    asked: Asked
    since: float
    until: float | None = None
    """None after an error or without an answer: the operation may have taken effect, or may do so later."""
    answer: str = UNKNOWN
    inode: int = 0
    """The inode of the file that the operation created, or the number that it read."""


def read(contender: int, text: str) -> Iterator[Answered]:
    """Parses one contender's log. A lock whose unlock is missing or has failed may have ended at any time,
    because it ends with its process or its client."""
    logged = list(_answered(contender, journal.lines(text)))
    yield from _contents(logged)
    rest = [one for one in logged if one.asked.kind not in UNDER_LOCK]
    answered = [one for one in rest if one.asked.kind != "unlock" or one.answer != UNKNOWN]
    for one, following in zip_longest(answered, answered[1:]):
        yield one
        holds = one.asked.kind == "lock" and one.answer != REFUSED
        if holds and not (following and following.asked.kind == "unlock"):
            yield Answered(contender, one.asked._replace(kind="unlock"), one.since)


def _contents(logged: Iterable[Answered]) -> Iterator[Answered]:
    """Yields what was read as `see`, and what was written as `set`, each with its number in `inode`."""
    for one in logged:
        name = LOCKED if one.asked.name == LOCK else NOTE
        if one.asked.kind == "get" and one.answer == DONE:
            yield replace(one, asked=one.asked._replace(kind="see", name=name))
        elif one.asked.kind in (*UNDER_LOCK, "unlock") and one.asked.to:
            yield replace(one, asked=one.asked._replace(kind="set", name=name), inode=int(one.asked.to))


def _answered(contender: int, lines: Iterable[dict[str, object]]) -> Iterator[Answered]:
    last: Answered | None = None
    for line in lines:
        at = float(str(line["at"]))
        if last and line.get("answer") in (DONE, REFUSED):
            last = replace(last, until=at, answer=str(line["answer"]), inode=int(str(line["inode"])))
        if last:
            yield last
            last = None
        if "ask" in line:
            last = Answered(contender, Asked(*line["ask"]), at)  # type: ignore[misc]
    if last:
        yield last


@dataclass(frozen=True)
class Swept:
    """The contents of a folder, as the cleanup client read them before it deleted them."""

    since: float
    until: float
    found: Tree

    def is_final(self, operations: Sequence[Answered], without: Periods) -> bool:
        """Whether the scan followed these operations, and ran while all replica sets were there."""
        follows = all((one.until or one.since) < self.since for one in operations)
        return follows and not any(since <= self.until and self.since <= until for since, until in without)


def sweeps(text: str) -> dict[int, Swept]:
    """Parses the cleanup client's log. Only the first scan of a folder counts: later ones lack what it
    deleted."""
    first: dict[int, Swept] = {}
    for line in journal.lines(text):
        swept = Swept(float(str(line["since"])), float(str(line["at"])), parse(line["look"]))  # type: ignore[arg-type]
        first.setdefault(int(str(line["folder"])), swept)
    return first


def rounds(logs: Iterable[str], found: Tree, without: Periods = (), swept: str = "") -> list[Round]:
    """Groups the operations in all contenders' `logs` by round.

    `found` is the final contents of their folder, and `swept` the cleanup client's log. `without` are the
    periods without guarantees. A round is omitted if it overlaps one, or if its folder was swept during one.
    """
    by_round: dict[int, list[Answered]] = {}
    makers: dict[int, int] = {}
    for one in (one for contender, log in enumerate(logs, 1) for one in read(contender, log)):
        by_round.setdefault(one.asked.round, []).append(one)
        if one.asked.kind == "make" and one.answer == DONE:
            makers[one.inode] = len(makers) + 1

    def files_in(tree: Tree) -> dict[str, int]:
        return {path.rpartition("/")[2]: makers.get(one.inode, NOBODY_KNOWS) for path, one in tree.items()}

    scans, at_end = sweeps(swept), files_in(found)
    checked: list[Round] = []
    for number, operations in sorted(by_round.items()):
        scan = scans.get(number // ROUNDS_PER_FOLDER)
        if any(_overlaps(operations, *times) for times in without):
            continue
        if scan and not scan.is_final(operations, without):
            continue
        files = files_in(scan.found) if scan else at_end
        checked.append({"name": str(number), "operations": [*_operations(number, operations, makers, files)]})
    return checked


def _overlaps(operations: Sequence[Answered], since: float, until: float) -> bool:
    return any(one.since <= until and since <= (one.until or one.since) for one in operations)


def _links(other: Answered, move: Answered) -> bool:
    """Whether `other` may have made both names of `move` links of one file while `move` ran. A rename across
    replica sets does that for a moment, and a rename between two links of a file does nothing."""
    same_names = {other.asked.name, other.asked.to} == {move.asked.name, move.asked.to}
    is_contender = other.contender != move.contender and other.answer != REFUSED
    return same_names and is_contender and _overlaps([other], move.since, move.until or 0)


def _withdrew(other: Answered, lock: Answered) -> bool:
    """Whether `other` may have held the lock on one copy while `lock` ran, before the next refused it."""
    is_contender = other.contender != lock.contender and (other.asked.kind, other.answer) == ("lock", REFUSED)
    return is_contender and _overlaps([other], lock.since, lock.until or 0)


def _operations(
    number: int, operations: Sequence[Answered], makers: Mapping[int, int], files: Mapping[str, int]
) -> Iterator[Round]:
    """Yields the operations of a round, followed by the final observation of each name."""
    began = min(one.since for one in operations)
    ended = max(one.until or one.since for one in operations)

    def moment(at: float) -> int:
        return round(1e9 * (at - began))

    for one in operations:
        kind, answer, file = one.asked.kind, one.answer, 0
        if kind == "make":
            file = makers.get(one.inode, NOBODY_KNOWS)
        elif kind in ("see", "set"):
            file = one.inode
        elif kind == "take" and answer != REFUSED:
            taken = files.get(f"{number}-{one.asked.to}")
            if answer == UNKNOWN and taken is None:
                continue  # it was not done
            answer, file = DONE, LOST if taken is None else taken
        elif kind == "move" and answer == DONE and any(_links(other, one) for other in operations):
            answer = UNKNOWN  # both succeed, and the file is renamed once (docs/sharing.md)
        elif kind == "lock" and answer == REFUSED and any(_withdrew(other, one) for other in operations):
            continue  # both are refused (docs/sharing.md)
        elif kind in ("lock", "unlock"):
            kind, file = "make" if kind == "lock" else "take", one.contender
        yield {
            "client": one.contender,
            "kind": kind,
            "name": PLACES.index(one.asked.name),
            "to": PLACES.index(one.asked.to) if kind == "move" else 0,
            "file": file,
            "answer": answer,
            # The log has whole milliseconds.
            "call": moment(one.since - 1e-3),
            "return": moment(ended + 1 if one.until is None else one.until + 1e-3),
        }
    for place, name in enumerate(NAMES):
        yield {
            "client": 0,
            "kind": "see",
            "name": place,
            "file": files.get(f"{number}-{name}", 0),
            "answer": DONE,
            "call": moment(ended + 0.1 * (place + 1)),
            "return": moment(ended + 0.1 * (place + 2)) - 1,
        }
