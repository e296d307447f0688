"""The writer when operations fail halfway, and when it is killed."""

from __future__ import annotations

import errno
import os
import random
import signal
import subprocess
import sys
from pathlib import Path

import pytest

from chaos import choose, workload, writer
from chaos.check import check
from chaos.files import Files, Operation
from chaos.journal import Looked, pauses, read
from chaos.scan import scan
from lab.waiting import wait_for
from tests.chaos.folder import written


@pytest.mark.parametrize("seed", range(2))
def test_a_failed_operation_has_an_unknown_outcome(
    tmp_path: Path, seed: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    perform, chance = writer.perform, random.Random(seed)

    def unreliable(operation: Operation) -> None:
        fails, done = chance.random() < 0.1, chance.random() < 0.5
        if done or not fails:
            perform(operation)
        if fails:
            raise OSError(errno.ENOTCONN, "as if the volume were away")

    monkeypatch.setattr(writer, "perform", unreliable)
    done = written(tmp_path, seed, monkeypatch, operations=120)
    result = check(done.events, (), done.found(), 1e9)
    assert result.findings == []
    assert result.failed["ENOTCONN"] > 3


def test_a_killed_writer_resumes(tmp_path: Path) -> None:
    """The writer runs with only the files that its pod has."""
    workload.install(tmp_path / "home")
    folder, log = tmp_path / "folder", tmp_path / "log"

    def answers() -> int:
        return log.read_text().count('"ok":') if log.exists() else 0

    for end in (signal.SIGKILL, signal.SIGTERM):
        before = answers()
        command = [sys.executable, "-S", "-m", "chaos.writer", str(folder), str(log), "1"]
        with subprocess.Popen(command, cwd=tmp_path / "home", env={}) as process:
            try:
                wait_for("it writes", lambda before=before: answers() > before + 40, 120)  # type: ignore[misc]
            finally:
                process.send_signal(end)
    text = log.read_text()
    events = read(text)
    assert sum(isinstance(event, Looked) for event in events) == 2
    assert '"end"' in text.splitlines()[-1]
    assert check(events, (), scan(str(folder)), 1e9).findings == []
    numbers = [event.operation.number for event in events if not isinstance(event, Looked)]
    assert numbers == sorted(set(numbers)), "no number is used twice"


def test_a_line_that_was_cut_off_is_left_out(tmp_path: Path) -> None:
    path = tmp_path / "log"
    path.write_text('{"at":1,"ask":[7,"mkdir","a","",0]}\n{"at":1.5,"o')
    log = writer.Log(str(path))
    assert log.last() == 7
    log.say(start="1")
    (event,) = read(path.read_text())
    assert not isinstance(event, Looked)
    assert event.error == "killed"
    os.close(log.file)


def test_pauses_are_times_without_an_answer() -> None:
    said = ('"ask":[1,"mkdir","a","",0]', '"ok":1', '"ask":[2,"mkdir","b","",0]', '"error":"EIO"')
    text = "\n".join(f'{{"at":{at},{what}}}' for at, what in zip((10, 10.5, 10.6, 15), said, strict=True))
    assert pauses(read(text), 10, 20) == ((10.5, 20),)


def test_a_long_run_does_not_fill_the_volume() -> None:
    files, chance = Files(), random.Random(1)
    for number in range(1, 1000):
        for effect in files.effects(choose.choose(files, number, chance)):
            files.apply(effect)
        folders = [files.files[at].is_folder for at in files.paths().values()]
        assert folders.count(True) <= choose.MOST_FOLDERS
        assert folders.count(False) <= choose.MOST_FILES + 1
