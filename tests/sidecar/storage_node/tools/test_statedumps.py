"""Statedumps are bounded, and they harm no process."""

from __future__ import annotations

import os
from pathlib import Path

import pytest
from gluster_sidecar.storage_node.tools.statedumps import MOST_BYTES, dump, why_not


def target(folder: Path) -> Path:
    return Path((folder / "glusterdump.7.options").read_text().splitlines()[0].removeprefix("path="))


def test_a_large_dump_is_cut_and_no_file_stays(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(
        os, "kill", lambda *_: (target(tmp_path) / "a.7.dump.1").write_text("x" * 2 * MOST_BYTES)
    )
    assert dump("glusterfsd", 7, tmp_path).count("x") == MOST_BYTES
    assert not list(tmp_path.iterdir())


def test_a_process_that_wakes_late_has_nowhere_to_write(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(os, "kill", lambda *_: None)
    with pytest.raises(TimeoutError):
        dump("glusterfsd", 7, tmp_path, seconds=0)
    assert not target(tmp_path).exists()


@pytest.mark.parametrize(
    ("state", "age", "blocked", "safe"),
    [("S", 99, 512, True), ("T", 99, 512, False), ("S", 1, 512, False), ("S", 99, 0, False)],
)
def test_only_a_process_that_handles_the_signal_gets_it(
    tmp_path: Path, state: str, age: int, blocked: int, safe: bool
) -> None:
    (tmp_path / "7").mkdir()
    (tmp_path / "7/stat").write_text(f"7 (glusterd) {state} {'0 ' * 28}{blocked}")
    (tmp_path / "uptime").write_text(f"{age} 0")
    assert (not why_not(tmp_path, 7)) is safe
