"""Programs that hang, have children, print too much, or do not exist."""

from __future__ import annotations

import gc
import os
from pathlib import Path

import pytest
from gluster_sidecar.common.system import processes
from gluster_sidecar.common.system.processes import NoAnswer, run

from lab.waiting import wait_for

pytestmark = pytest.mark.linux


def gone(pid: int) -> bool:
    """Whether the process has exited. A zombie counts as exited."""
    try:
        return Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[0] in "ZX"
    except OSError:
        return True


def await_end(pid: int) -> None:
    wait_for(f"{pid} ends", lambda: gone(pid), 30)


def test_run_returns_output_and_exit_status() -> None:
    answer = run(["sh", "-c", "echo said; echo wrong >&2; exit 3"], 30)
    assert answer == processes.ProcessResult(3, "said\n", "wrong\n")
    assert run(["cat"], 30).output == "", "there is no input"
    assert len(run(["head", "-c", "3000000", "/dev/zero"], 30).output) == 3_000_000


def test_a_hung_program_is_killed_with_its_children(tmp_path: Path) -> None:
    note = tmp_path / "pids"
    with pytest.raises(NoAnswer, match="timed out"):
        run(["sh", "-c", f"sleep 600 & echo $! $$ > {note}; sleep 600"], 0.5)
    for pid in note.read_text().split():
        await_end(int(pid))


def test_a_leftover_child_is_killed_and_blocks_nothing(tmp_path: Path) -> None:
    """The child keeps the output pipe open, as glfsheal does with the CLI's."""
    answer = run(["sh", "-c", "sleep 600 & echo $!"], 30)
    await_end(int(answer.output))


def test_a_program_that_closed_its_output_is_awaited() -> None:
    assert run(["sh", "-c", "exec >&- 2>&-; sleep 0.2; exit 5"], 30).status == 5


def test_a_program_with_endless_output_is_killed() -> None:
    with pytest.raises(NoAnswer, match="more than 100000 bytes"):
        run(["yes"], 30, most=100_000)


@pytest.mark.filterwarnings("ignore:subprocess .* is still running:ResourceWarning")
def test_an_unkillable_program_is_abandoned(monkeypatch: pytest.MonkeyPatch) -> None:
    """A process survives a kill while the FUSE server holds its request. The test disables the kill
    instead."""
    killed = list[int]()
    monkeypatch.setattr(os, "killpg", lambda group, signal: killed.append(group))
    monkeypatch.setattr(processes, "END_SECONDS", 0.01)
    with pytest.raises(NoAnswer, match="timed out"):
        run(["sleep", "600"], 0.05)
    monkeypatch.undo()
    gc.collect()  # emit the ResourceWarning now, not during another test
    (group,) = killed
    os.killpg(group, 9)
    await_end(group)


def test_undecodable_output_is_tolerated() -> None:
    assert run(["printf", r"a\377b"], 30).output == "a�b"


def test_a_missing_program() -> None:
    with pytest.raises(NoAnswer, match="No such file"):
        run(["/nowhere/program"], 1)
