"""What may be lost or reappear after a failure, shown by writer histories of one operation per second."""

from __future__ import annotations

from collections.abc import Sequence

import pytest

from chaos.check import check
from chaos.files import Operation
from chaos.journal import Event, Looked, Tried
from chaos.loss_windows import CONTENTS_SECONDS, NAMES_SECONDS, Durability, End, Ended, risks
from chaos.scan import Entry, Tree

LATER = NAMES_SECONDS + 1
MUCH_LATER = CONTENTS_SECONDS + 1
ONE = "create a 4"
FOLDER = "mkdir d"
SYNCED, ACKNOWLEDGED = Durability


def story(*lines: str) -> tuple[Event, ...]:
    """Parses `create PATH BLOCKS`, `rename OLD NEW` and so on. The suffix `fails` marks an unknown
    outcome."""
    events = list[Event]()
    for number, line in enumerate(lines, 1):
        kind, path, *rest = line.removesuffix(" fails").split()
        value = int(rest.pop()) if kind in ("create", "append", "overwrite") else 0
        if kind == "chmod":
            value = int(rest.pop(), 8)
        operation = Operation(number, kind, path.removeprefix("."), "".join(rest), value)
        events.append(Tried(number, operation, number - 0.5, "ENOTCONN" if line.endswith(" fails") else ""))
    return tuple(events)


def tree(**contents: str | None) -> Tree:
    """Builds a tree from contents by path. `__` stands for a slash, and None for a folder."""
    modes = {path: 0o755 if content is None else 0o644 for path, content in contents.items()}
    return {
        path.replace("__", "/"): Entry(modes[path], place, content)
        for place, (path, content) in enumerate(contents.items())
    }


def told(events: Sequence[Event], found: Tree, ended: Sequence[Ended] = (), how: Durability = SYNCED) -> str:
    checked = check(events, tuple(risks(how, ended, "me")), found, 1e9)
    return ", ".join(f"{finding.kind} {finding.path}" for _, finding in checked.findings)


@pytest.mark.parametrize(
    ("lines", "found", "says"),
    [
        ((ONE, "rename a b fails"), tree(a="1x4"), ""),
        ((ONE, "rename a b fails"), tree(b="1x4"), ""),
        ((ONE, "rename a b fails"), tree(a="1x4", b="1x4"), ""),
        ((ONE, "rename a b fails"), tree(), "lost a"),
        ((ONE, "create b 2", "rename a b fails"), tree(a="1x4", b="2x2"), ""),
        ((ONE, "create b 2", "rename a b fails"), tree(b="1x4"), ""),
        ((ONE, "create b 2", "rename a b fails"), tree(a="1x4"), "lost b"),
        ((ONE, "unlink a fails"), tree(), ""),
        ((ONE, "unlink a fails"), tree(a="1x4"), ""),
        ((ONE, "unlink a fails"), tree(a="1x3"), "lost a"),
        (("create a 4 fails",), tree(), ""),
        (("create a 4 fails",), tree(a=""), ""),
        (("create a 4 fails",), tree(a="1x3"), ""),
        (("create a 4 fails",), tree(a="2x4"), "strange a"),
        ((ONE, "append a 2 fails"), tree(a="1x4"), ""),
        ((ONE, "append a 2 fails"), tree(a="1x4 2x1"), ""),
        ((ONE, "append a 2 fails"), tree(a="1x3 2x2"), "lost a"),
        ((ONE, "overwrite a 2 fails"), tree(a=""), ""),
        ((ONE, "overwrite a 2 fails"), tree(a="1x4"), ""),
        ((FOLDER, "rename d e fails", "fsync ."), tree(e=None), "lost d, strange e"),
        # A later acknowledged operation on the same file reveals the outcome of the failed one.
        ((ONE, "rename a b fails", "unlink a"), tree(), ""),
        ((ONE, "rename a b fails", "unlink a"), tree(b="1x4"), "strange b"),
    ],
)
def test_a_failed_operation_may_or_may_not_have_taken_effect(
    lines: tuple[str, ...], found: Tree, says: str
) -> None:
    assert set(told(story(*lines), found).split(", ")) == set(says.split(", "))


def cut(since: float, what: End = End.SET, writer: str = "") -> tuple[Ended, ...]:
    return (Ended(since, since + 0.5, what, writer),)


@pytest.mark.parametrize(
    ("lines", "found", "after", "says"),
    [
        ((ONE,), tree(), 2, ""),
        ((ONE,), tree(), LATER + 1, "lost a"),
        ((ONE, "fsync ."), tree(), 3, "lost a"),
        ((ONE,), tree(a=""), 2, ""),
        ((ONE,), tree(a="0x4"), LATER + 1, ""),
        ((ONE,), tree(a=""), MUCH_LATER + 1, "lost a"),
        ((ONE, "fsync a"), tree(a=""), 3, "lost a"),
        ((ONE, "fsync a", "append a 2"), tree(a="1x4 3x1"), 4, ""),
        ((ONE, "fsync a", "append a 2"), tree(a="1x3"), 4, "lost a"),
        ((ONE, "rename a b"), tree(a="1x4"), 3, ""),
        ((ONE, "rename a b"), tree(a="1x4"), LATER + 2, "lost b, came back a"),
        ((ONE, "rename a b", "fsync ."), tree(a="1x4"), 4, "came back a, lost b"),
        ((ONE, "fsync .", "rename a b"), tree(), 4, "lost b"),
        ((ONE, "fsync .", "unlink a"), tree(a="1x4"), 4, ""),
        ((ONE, "unlink a", "fsync ."), tree(a="1x4"), 4, "came back a"),
        ((ONE, "chmod a 600"), tree(a="1x4"), 3, ""),
        ((ONE, "chmod a 600"), tree(a="1x4"), LATER + 2, "wrong attribute a"),
        ((FOLDER, "create d/f 2", "fsync d", "fsync .", "rename d e"), tree(d=None, d__f="2x2"), 6, ""),
        ((FOLDER, "create d/f 2", "fsync d", "fsync .", "rename d e"), tree(d=None), 6, "lost d/f"),
        # Old name and new name, each with a part of what the folder held.
        (
            (FOLDER, "create d/f 2", "create d/g 2", "fsync d", "fsync .", "rename d e"),
            tree(d=None, d__f="2x2", e=None, e__g="3x2"),
            7,
            "",
        ),
    ],
)
def test_copies_that_lost_power_may_lack_what_was_not_synced(
    lines: tuple[str, ...], found: Tree, after: float, says: str
) -> None:
    events = story(*lines)
    assert set(told(events, found, cut(after)).split(", ")) == set(says.split(", "))
    if not says:
        assert told(events, found) != "", "without the cut it is told"


def test_where_one_copy_lost_power_nothing_may_be_missing() -> None:
    for how in Durability:
        assert told(story(ONE, "chmod a 600"), tree(a="1x4"), cut(3, End.COPY), how) == "wrong attribute a"


def test_changes_after_a_power_cut_must_persist() -> None:
    events = story(ONE, "fsync .", "unlink a", "create b 2", "append b 3")
    assert told(events, tree(a="1x4", b="4x2 5x3"), cut(2.9)) == ""
    assert told(events, tree(a="1x4"), cut(2.9)) == "lost b"
    assert told(events, tree(b="4x2 5x2"), cut(2.9)) == "lost b"


@pytest.mark.parametrize(
    ("what", "writer", "names", "contents"),
    [
        (End.COPY, "", False, False),
        (End.SET, "", False, True),
        (End.ALONE, "", True, True),
        (End.CLIENT, "me", False, True),
        (End.CLIENT, "other", False, False),
    ],
)
def test_acknowledged_names_survive_and_contents_may_be_in_memory_only(
    what: End, writer: str, names: bool, contents: bool
) -> None:
    events, ended = story(ONE), cut(2, what, writer)
    assert (told(events, tree(), ended, ACKNOWLEDGED) == "") is names
    assert (told(events, tree(a=""), ended, ACKNOWLEDGED) == "") is contents


def test_each_finding_is_reported_once() -> None:
    events = (*story(ONE, "create b 2"), Looked(3, tree(b="2x1")))
    assert told(events, tree(b="2x1")) == "lost b, lost a"
    assert told(events, tree(a="1x4", b="2x2")) == "lost b, lost a"


def test_a_temporarily_unreadable_file_is_not_lost() -> None:
    away = {"a": Entry(error="ENOTCONN")}
    assert told((*story(ONE), Looked(2, away)), tree(a="1x4")) == ""
    assert told(story(ONE), away) == "unreadable a"
