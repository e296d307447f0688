"""Runs the checker on local folders that stand in for the volume, both intact and damaged."""

from __future__ import annotations

import os
import shutil
from collections.abc import Callable
from pathlib import Path
from unittest.mock import ANY

import pytest

from chaos.check import check
from chaos.files import FOLDER_MODE, Files, Operation
from chaos.findings import Finding, Kind
from chaos.journal import Looked, Tried
from chaos.loss_windows import Durability, End, Ended, risks
from chaos.scan import Entry
from tests.chaos.folder import Written, written

END = 1e9


def kinds(done: Written) -> set[Kind]:
    return {finding.kind for _, finding in check(done.events, (), done.found(), END).findings}


@pytest.mark.parametrize("seed", range(3))
def test_an_intact_folder_has_no_findings(tmp_path: Path, seed: int, monkeypatch: pytest.MonkeyPatch) -> None:
    done = written(tmp_path, seed, monkeypatch)
    result = check(done.events, (), done.found(), END)
    assert result.findings == []
    assert result.failed == {}
    assert set(result.acknowledged) >= {"create", "rename", "link", "unlink", "mkdir", "fsync", "overwrite"}


# -- a volume that does not keep its promises


def test_a_hung_writer_is_reported(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    done = written(tmp_path, 1, monkeypatch)
    assert [finding.kind for _, finding in check(done.events, (), None, END).findings] == [Kind.HUNG]


def files_of(done: Written, *, big: bool = False) -> list[Path]:
    found = [path for path in sorted(done.folder.rglob("*")) if path.is_file() and path.stat().st_nlink == 1]
    return [path for path in found if not big or path.stat().st_size > 8]


def renamed(done: Written) -> tuple[str, str]:
    """Old and new name of a file that still has the new one, in a folder that is still there."""
    files, moves = Files(), list[tuple[str, int]]()
    for event in done.events:
        if isinstance(event, Tried) and event.operation.kind != "fsync":
            if event.operation.kind == "rename" and not files.files[files.at(event.operation.path)].is_folder:
                moves.append((event.operation.path, files.at(event.operation.path)))
            for effect in files.effects(event.operation):
                files.apply(effect)
    there = {number: path for path, number in files.paths().items()}
    for old, number in reversed(moves):
        if number in there and old not in there.values() and (done.folder / old).parent.is_dir():
            return old, there[number]
    raise AssertionError("this seed has no such rename")


def deleted(done: Written) -> str:
    names = [e.operation.path for e in done.events if isinstance(e, Tried) and e.operation.kind == "unlink"]
    return next(
        n for n in reversed(names) if (done.folder / n).parent.is_dir() and not (done.folder / n).exists()
    )


def loses_a_file(done: Written) -> None:
    files_of(done)[0].unlink()


def loses_a_folder(done: Written) -> None:
    shutil.rmtree(next(path for path in done.folder.iterdir() if path.is_dir()))


def loses_the_end_of_a_write(done: Written) -> None:
    file = files_of(done, big=True)[0]
    os.truncate(file, file.stat().st_size - 8)


def has_zeros_for_a_write(done: Written) -> None:
    file = files_of(done, big=True)[0]
    file.write_bytes(bytes(file.stat().st_size))


def writes_twice(done: Written) -> None:
    file = files_of(done)[0]
    file.write_bytes(2 * file.read_bytes())


def swaps_contents(done: Written) -> None:
    one, other = files_of(done)[:2]
    other.write_bytes(one.read_bytes())


def brings_a_deleted_name_back(done: Written) -> None:
    (done.folder / deleted(done)).write_text("")


def keeps_the_old_name_too(done: Written) -> None:
    old, new = renamed(done)
    shutil.copy2(done.folder / new, done.folder / old)


def undoes_a_rename(done: Written) -> None:
    old, new = renamed(done)
    (done.folder / new).rename(done.folder / old)


def forgets_a_mode(done: Written) -> None:
    files_of(done)[0].chmod(0o444)


def cannot_read_a_file(done: Written) -> None:
    file = files_of(done)[0]
    file.unlink()
    file.symlink_to("nowhere")


def makes_something_up(done: Written) -> None:
    (done.folder / "never").write_text("")


@pytest.mark.parametrize(
    ("fault", "told"),
    [
        (loses_a_file, {Kind.LOST}),
        (loses_a_folder, {Kind.LOST}),
        (loses_the_end_of_a_write, {Kind.LOST}),
        (has_zeros_for_a_write, {Kind.LOST, Kind.STRANGE}),
        (writes_twice, {Kind.DOUBLED}),
        (swaps_contents, {Kind.LOST, Kind.STRANGE}),
        (brings_a_deleted_name_back, {Kind.BACK}),
        (keeps_the_old_name_too, {Kind.DOUBLED}),
        (undoes_a_rename, {Kind.LOST, Kind.BACK}),
        (forgets_a_mode, {Kind.ATTRIBUTE}),
        (cannot_read_a_file, {Kind.UNREADABLE}),
        (makes_something_up, {Kind.STRANGE}),
    ],
)
def test_each_fault_of_a_volume_is_found(
    tmp_path: Path, fault: Callable[[Written], None], told: set[Kind], monkeypatch: pytest.MonkeyPatch
) -> None:
    done = written(tmp_path, 1, monkeypatch)
    fault(done)
    assert kinds(done) == told


def test_a_name_that_one_listing_lacks_is_lost_although_it_returns() -> None:
    """A listing must fail instead, even while a whole set has no power."""
    folder = Entry(FOLDER_MODE)
    events = (Tried(1.1, Operation(1, "mkdir", "a"), 1.0), Looked(24.0, {}))
    cut = tuple(risks(Durability.SYNCED, [Ended(21, 22, End.SET)], ""))
    assert check(events, cut, {"a": folder}, END).findings[0] == (24.0, Finding(Kind.LOST, "a", ANY))


def test_an_unreadable_folder_hides_only_its_own_names() -> None:
    folder = Entry(FOLDER_MODE)
    made = [Tried(n + 0.1, Operation(n, "mkdir", path), n) for n, path in enumerate(("a", "a/b", "c"), 1)]
    all_of_it, unreadable = {"a": folder, "a/b": folder, "c": folder}, {"a": Entry(error="ENOTCONN")}
    assert not check((*made, Looked(4.0, {**unreadable, "c": folder})), (), all_of_it, END).findings
    assert check((*made, Looked(4.0, unreadable)), (), all_of_it, END).findings[0][1].path == "c"


def test_a_deletion_does_not_undo_a_rename_that_a_scan_has_shown() -> None:
    """The old name must not be reported as lost."""
    events = (
        Tried(1.1, Operation(1, "mkdir", "old"), 1.0),
        Tried(2.1, Operation(2, "rename", "old", "new"), 2.0, "EIO"),
        Looked(4.0, {"new": Entry(FOLDER_MODE)}),
        Tried(5.1, Operation(5, "rmdir", "new"), 5.0),
    )
    assert not check(events, (), {}, END).findings


def test_an_fsync_does_not_tell_the_outcome_that_a_partial_scan_could_not_show() -> None:
    """A deletion that has taken effect must not be reported as a loss."""
    folder = Entry(FOLDER_MODE)
    events = (
        Tried(1.1, Operation(1, "mkdir", "a"), 1.0),
        Tried(2.1, Operation(2, "mkdir", "a/b"), 2.0),
        Tried(3.1, Operation(3, "rmdir", "a/b"), 3.0, "ECONNABORTED"),
    )
    fsync = Tried(5.1, Operation(5, "fsync", "a"), 5.0)
    partial, complete = Looked(4.0, {"a": Entry(error="ENOTCONN")}), Looked(4.0, {"a": folder})
    assert not check((*events, partial, fsync), (), {"a": folder}, END).findings
    assert check((*events, complete, fsync), (), {"a": folder, "a/b": folder}, END).findings


def test_a_scan_shows_that_a_power_cut_has_undone_a_rename() -> None:
    """The writer deletes the file by its old name, which is no loss."""
    events = (
        Tried(1.1, Operation(1, "mkdir", "old"), 1.0),
        Tried(20.1, Operation(2, "rename", "old", "new"), 20.0),
        Looked(24.0, {"old": Entry(FOLDER_MODE)}),
        Tried(25.1, Operation(5, "rmdir", "old"), 25.0),
    )
    cut = tuple(risks(Durability.SYNCED, [Ended(21, 22, End.SET)], ""))
    assert not check(events, cut, {}, END).findings
    assert check(events[:-1], cut, {}, END).findings, "nobody deleted it"
    assert check(events, (), {}, END).findings, "no power cut allows that"
