"""The daemon probes its processes, kills those that hang, and trusts no unknown state (invariant
`alive-means-serving`)."""

from __future__ import annotations

import os
import signal
import socket
import subprocess
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest
from gluster_sidecar.common.model import Service
from gluster_sidecar.common.system import threads
from gluster_sidecar.storage_node.daemon import disk_probe, glusterd, liveness
from gluster_sidecar.storage_node.daemon.disk_probe import DiskProbe
from gluster_sidecar.storage_node.daemon.liveness import Kind, ProbeResult, Watcher

from lab.waiting import wait_for
from tests.sidecar.storage_node.daemon.fakes import BRICK, GLUSTERD, Machine

pytestmark = pytest.mark.linux


@contextmanager
def listening(folder: Path, answer: bytes) -> Iterator[str]:
    """A socket at which every caller gets that answer, or none if it is empty."""
    path = str(folder / "s")
    with socket.socket(socket.AF_UNIX) as server:
        server.bind(path)
        server.listen()

        def serve() -> None:
            with server.accept()[0] as caller:
                caller.recv(100)
                if answer:
                    caller.sendall(answer)
                    caller.recv(100)

        thread = threading.Thread(target=serve, daemon=True)
        if answer:
            thread.start()
        yield path


def test_a_probe_distinguishes_answering_silent_and_absent_sockets(tmp_path: Path) -> None:
    with listening(tmp_path, b"x") as path:
        assert liveness.probe(path) is ProbeResult.ANSWERS
    (tmp_path / "s").unlink()
    with listening(tmp_path, b"") as path:
        assert liveness.probe(path, 0.1) is ProbeResult.SILENT
    assert liveness.probe(path, 0.1) is ProbeResult.ABSENT
    assert liveness.probe(str(tmp_path / "none"), 0.1) is ProbeResult.ABSENT


@pytest.fixture
def machine(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Machine:
    machine = Machine(tmp_path)
    monkeypatch.setattr(os, "pidfd_open", lambda pid: os.open("/dev/null", os.O_RDONLY) if pid else 0)
    named = {part.pid: part.process for part in (BRICK, GLUSTERD)}
    monkeypatch.setattr(liveness, "process_of", lambda pid, boot: named[pid])

    def kill(handle: int, number: signal.Signals) -> None:
        assert number is signal.SIGKILL
        machine.killed.append(handle)

    monkeypatch.setattr(signal, "pidfd_send_signal", kill)
    return machine


def turns(machine: Machine, watcher: Watcher, seconds: float) -> None:
    end = machine.now + seconds
    while machine.now < end:
        watcher.turn()
        machine.now += liveness.TURN_SECONDS


def test_a_brick_that_answers_serves(machine: Machine) -> None:
    turns(machine, machine.watcher(), 100)
    assert machine.told() == ("71.4711.boot /data/brick", Service(healer=False))
    assert not machine.killed


@pytest.mark.parametrize(
    ("said", "pid_files", "crashed"),
    [
        (ProbeResult.ANSWERS, {71}, True),
        (ProbeResult.ANSWERS, set(), False),
        (ProbeResult.ANSWERS, {99}, False),
        (ProbeResult.ABSENT, {71}, False),
    ],
    ids=["killed", "stopped by glusterd", "being started again", "it never served"],
)
def test_a_brick_has_crashed_if_it_served_and_its_pid_file_is_left(machine, said, pid_files, crashed):
    watcher = machine.watcher()
    machine.says["/b.socket"] = said
    watcher.turn()
    assert not machine.told()[1].crashed
    machine.parts, machine.pid_files = [GLUSTERD], pid_files
    watcher.turn()
    assert machine.told()[1].crashed == crashed


def test_an_unresponsive_brick_is_not_serving_and_is_killed(machine: Machine) -> None:
    watcher = machine.watcher()
    turns(machine, watcher, 10)
    machine.says["/b.socket"] = ProbeResult.SILENT
    watcher.turn()
    machine.now += liveness.AGAIN_SECONDS
    watcher.turn()
    assert machine.told()[0], "it may go on, and is then the same copy"
    assert machine.told()[1].silent == {"/data/brick"}
    assert not machine.killed
    turns(machine, watcher, liveness.HUNG_SECONDS[Kind.BRICK])
    assert machine.killed
    assert machine.told()[0] == ""
    assert "brick /data/brick did not answer for 60 s: it was killed" in machine.told()[1].ended[-1]


def test_a_silent_but_busy_process_gets_a_longer_timeout(machine: Machine) -> None:
    watcher = machine.watcher()
    turns(machine, watcher, 10)
    machine.says["/g.socket"], machine.work = ProbeResult.SILENT, 0.02
    turns(machine, watcher, liveness.WORKING_SECONDS - 60)
    assert not machine.killed
    turns(machine, watcher, 120)
    assert machine.killed


def test_one_response_resets_the_hang_timer(machine: Machine) -> None:
    watcher = machine.watcher()
    for said in (ProbeResult.SILENT, ProbeResult.ANSWERS) * 6:
        machine.says["/b.socket"] = said
        machine.now += liveness.AGAIN_SECONDS
        watcher.turn()
    assert not machine.killed


def test_a_probe_is_repeated_after_the_machine_was_paused(machine: Machine) -> None:
    """All its processes were paused with it."""
    watcher = machine.watcher()
    machine.says["/b.socket"], machine.asking = ProbeResult.SILENT, 1000
    watcher.turn()
    assert not machine.killed
    machine.says["/b.socket"] = ProbeResult.ANSWERS
    watcher.turn()
    assert not machine.killed


def test_a_brick_that_has_just_been_started_is_waited_for(machine: Machine) -> None:
    machine.says["/b.socket"] = ProbeResult.ABSENT
    turns(machine, machine.watcher(), 500)
    assert machine.told() == ("", Service(healer=False))
    assert not machine.killed


def test_nothing_is_killed_on_a_hung_disk_without_the_sidecars_request(machine: Machine) -> None:
    watcher = machine.watcher()
    watcher.turn()
    machine.disk = "the disk hangs"
    machine.says = {"/b.socket": ProbeResult.SILENT, "/g.socket": ProbeResult.SILENT}
    turns(machine, watcher, 500)
    assert not machine.killed
    assert machine.told()[1] == Service(frozenset({"/data/brick"}), True, "the disk hangs", False)
    (machine.folder / "end").write_text("71.4000.boot")  # an earlier start of the brick
    watcher.turn()
    assert not machine.killed
    (machine.folder / "end").write_text(BRICK.process)
    watcher.turn()
    assert len(machine.killed) == 1
    assert not (machine.folder / "end").exists()
    assert not machine.told()[1].may_end
    machine.now += liveness.TAKE_OUT_SECONDS
    watcher.turn()
    assert machine.told()[1].may_end


def test_brick_kills_back_off_on_a_repeatedly_hanging_disk(machine: Machine) -> None:
    watcher, pauses = machine.watcher(), []
    machine.disk = "the disk hangs"
    for quiet in (0.0, 0.0, 0.0, 0.0, 0.0, liveness.QUIET_SECONDS):
        machine.now += quiet
        (machine.folder / "end").write_text(BRICK.process)
        watcher.turn()
        ended = machine.now
        while not machine.told()[1].may_end:
            machine.now += 10
            watcher.turn()
        pauses.append(machine.now - ended)
    assert pauses == [60, 120, 240, 480, 600, 60]


def test_a_brick_whose_disk_has_come_back_is_not_ended(machine: Machine) -> None:
    (machine.folder / "end").write_text(BRICK.process)
    machine.watcher().turn()
    assert not machine.killed
    assert not (machine.folder / "end").exists()


def test_a_process_that_never_responded_gets_a_long_startup_timeout(machine: Machine) -> None:
    """If name resolution fails, a starting glusterd waits for each lookup in turn."""
    machine.says["/g.socket"] = ProbeResult.SILENT
    watcher = machine.watcher()
    turns(machine, watcher, 2 * liveness.HUNG_SECONDS[Kind.GLUSTERD])
    assert not machine.killed
    turns(machine, watcher, liveness.STARTING_SECONDS)
    assert machine.killed


def test_a_process_with_a_reused_pid_is_not_killed(machine: Machine, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(liveness, "process_of", lambda pid, boot: f"{pid}.9999.{boot}")
    machine.says["/b.socket"] = ProbeResult.SILENT
    turns(machine, machine.watcher(), 100)
    assert not machine.killed


def test_stale_service_reports_are_withdrawn(machine: Machine) -> None:
    watcher = machine.watcher()
    watcher.turn()
    machine.now += liveness.STALE_SECONDS / 2
    watcher.distrust_if_stale()
    assert machine.told()[0]
    machine.now += liveness.STALE_SECONDS
    watcher.distrust_if_stale()
    assert not (machine.folder / "bricks").exists()
    assert not (machine.folder / "service").exists()
    watcher.turn()
    assert machine.told()[0]


def test_a_slow_disk_write_is_reported_while_it_lasts(tmp_path: Path) -> None:
    now, stop, in_it, may_end = [0.0], threading.Event(), threading.Event(), threading.Event()

    class Slow(DiskProbe):
        def write(self) -> None:
            DiskProbe.write(self)
            in_it.set()
            may_end.wait(30)

    disk = Slow(tmp_path / "probe", lambda: now[0])
    thread = threading.Thread(target=disk.run, args=(stop,))
    thread.start()
    assert in_it.wait(30)
    assert disk.wrong() == ""
    now[0] = disk_probe.DISK_SECONDS + 1
    assert "has not taken a synced write" in disk.wrong()
    stop.set()
    may_end.set()
    thread.join()
    assert disk.wrong() == ""


@pytest.mark.parametrize(("error", "told"), [(5, "Input/output error"), (28, "")], ids=["EIO", "full"])
def test_an_unwritable_disk_is_reported_unless_it_is_full(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, error: int, told: str
) -> None:
    stop = threading.Event()

    class Broken(DiskProbe):
        writes = 0

        def write(self) -> None:
            self.writes += 1
            if self.writes == 2:
                stop.set()
            else:
                assert self.wrong() == "", "one alone may be an accident"
            raise OSError(error, os.strerror(error))

    monkeypatch.setattr(disk_probe, "WRITE_SECONDS", 0)
    disk = Broken(tmp_path / "probe")
    disk.run(stop)
    assert told in disk.wrong()
    assert bool(told) == bool(disk.wrong())


def test_a_failed_thread_restarts_and_its_report_is_withdrawn(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(threads, "RESTART_SECONDS", 0)
    stop, told, times = threading.Event(), tmp_path / "told", list[bool]()

    def fails(stop: threading.Event) -> None:
        times.append(told.exists())
        told.touch()
        if len(times) < 3:
            raise ValueError("nobody thought of that")
        stop.wait()

    threads.keep_on("it", fails, stop, lambda: told.unlink(missing_ok=True))
    wait_for("it ran for the third time", lambda: len(times) == 3, 30)
    stop.set()
    assert times == [False, False, False]


def test_a_glusterd_that_does_not_end_when_it_is_asked_is_killed(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(glusterd, "END_SECONDS", 0.1)
    child = subprocess.Popen(["sleep", "600"])
    os.kill(child.pid, signal.SIGSTOP)
    os.waitid(os.P_PID, child.pid, os.WSTOPPED | os.WNOWAIT)
    glusterd.end(child)
    assert child.returncode == -signal.SIGKILL
