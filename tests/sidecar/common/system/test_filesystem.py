"""Only one process at a time queries a file system, even if it hangs."""

from __future__ import annotations

import contextlib
import gc
import os
import signal
import stat
from collections.abc import Iterator
from pathlib import Path

import pytest
from gluster_sidecar import sample_app
from gluster_sidecar.common.system import filesystem, processes
from gluster_sidecar.common.system.filesystem import FileSystemError, FileSystemTimeout

from lab.waiting import wait_for

pytestmark = pytest.mark.linux


class Hung:
    """A hung file system: a fake `stat` records its process ID and sleeps, and the timeout cannot kill it."""

    def __init__(self, folder: Path) -> None:
        self._note = folder / "asked"
        program = folder / "stat"
        program.write_text(f"#!/bin/sh\necho $$ >> {self._note}\nexec sleep 600\n")
        program.chmod(program.stat().st_mode | stat.S_IXUSR)

    def askers(self) -> list[int]:
        return [int(line) for line in self._note.read_text().split()] if self._note.exists() else []

    def answers(self) -> None:
        """Ends the waiting processes, just as a killed process exits once its request is answered."""
        for process in self.askers():
            with contextlib.suppress(ProcessLookupError):
                os.kill(process, signal.SIGKILL)


@pytest.fixture
def hung(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Hung]:
    made = Hung(tmp_path)
    with monkeypatch.context() as patch:
        patch.setenv("PATH", f"{tmp_path}:{os.environ['PATH']}")
        patch.setattr(os, "killpg", lambda group, number: None)
        patch.setattr(processes, "END_SECONDS", 0.01)
        yield made
    made.answers()
    gc.collect()  # emit the ResourceWarnings now, not during another test


def has_asked(hung: Hung, lock: Path) -> None:
    """Queries until the hanging process has started."""

    def asked() -> bool:
        with pytest.raises(FileSystemTimeout):
            filesystem.ask("/", 0.1, lock)
        return hung.askers() != []

    wait_for("it is asked", asked, 30)


def test_usage_matches_the_operating_systems_figures(tmp_path: Path) -> None:
    usage = filesystem.ask(str(tmp_path), 30, tmp_path / "lock")
    seen = os.statvfs(tmp_path)
    assert usage.total == seen.f_blocks * seen.f_frsize
    assert usage.inodes == seen.f_files
    assert 0 < usage.available <= usage.free <= usage.total


def test_an_error_is_reported(tmp_path: Path) -> None:
    with pytest.raises(FileSystemError, match="No such file") as caught:
        filesystem.ask(str(tmp_path / "nowhere"), 30, tmp_path / "lock")
    assert not isinstance(caught.value, FileSystemTimeout)
    filesystem.ask(str(tmp_path), 30, tmp_path / "lock")


@pytest.mark.filterwarnings("ignore:subprocess .* is still running:ResourceWarning")
def test_a_hung_file_system_is_probed_by_one_process_only(tmp_path: Path, hung: Hung) -> None:
    lock = tmp_path / "lock"
    has_asked(hung, lock)
    for _ in range(3):
        with pytest.raises(FileSystemTimeout, match="earlier request to it has had no answer yet"):
            filesystem.ask("/", 0.1, lock)
    assert len(hung.askers()) == 1
    (tmp_path / "stat").unlink()
    hung.answers()
    filesystem.ask("/", 30, lock)


@pytest.mark.filterwarnings("ignore:subprocess .* is still running:ResourceWarning")
def test_checks_of_the_sample_app_do_not_pile_up(
    tmp_path: Path, hung: Hung, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    """Each check is a separate process that knows nothing about earlier checks."""
    folder = tmp_path / "mnt"
    folder.mkdir()
    monkeypatch.setattr(sample_app, "MOUNT", folder / "volume")
    monkeypatch.setattr(sample_app, "mounted", lambda: True)
    monkeypatch.setattr(sample_app, "CHECK_SECONDS", 0.1)
    has_asked(hung, folder)
    for _ in range(3):
        assert sample_app.check() == 1
        assert "has had no answer yet" in capsys.readouterr().err
    assert len(hung.askers()) == 1


def test_the_check_passes_on_a_responsive_volume(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(sample_app, "MOUNT", tmp_path)
    monkeypatch.setattr(sample_app, "mounted", lambda: True)
    assert sample_app.check() == 0


def test_the_sample_app_reads_the_end_of_its_file_and_begins_it_again(tmp_path: Path) -> None:
    """The app writes and reads every second, for as long as it runs."""
    file = tmp_path / "log"
    sample_app.append(file, "one\n")
    sample_app.append(file, "two\n")
    assert sample_app.tail(file) == "one\ntwo\n"
    os.truncate(file, 2**33)
    assert len(sample_app.tail(file)) == sample_app.TAIL
    sample_app.append(file, "three\n")
    assert file.read_text() == "three\n"
