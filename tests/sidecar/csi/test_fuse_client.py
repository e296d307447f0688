"""A client process that does not exit."""

from __future__ import annotations

import os
import signal
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest
from gluster_sidecar.contract.refusal import Code, Refusal
from gluster_sidecar.csi.holder import fuse_client, fuse_mount
from gluster_sidecar.csi.holder.fuse_client import Client


@pytest.fixture
def stuck(monkeypatch: pytest.MonkeyPatch) -> Iterator[subprocess.Popen[bytes]]:
    """A process that our signals do not stop, like one that is blocked on a disk."""
    process = subprocess.Popen(["sleep", "600"])
    for method in ("terminate", "kill"):
        monkeypatch.setattr(process, method, lambda: None)
    monkeypatch.setattr(fuse_client, "STOP_SECONDS", 0.01)
    monkeypatch.setattr(fuse_client, "KILL_SECONDS", 0.01)
    yield process
    if process.poll() is None:
        os.kill(process.pid, signal.SIGKILL)
        process.wait()


def test_no_second_client_is_started_beside_one_that_does_not_end(
    tmp_path: Path, stuck: subprocess.Popen[bytes], monkeypatch: pytest.MonkeyPatch
) -> None:
    one = Client("key", "data", [], tmp_path / "place", tmp_path / "logs")
    one.process = stuck
    one.stop()
    monkeypatch.setattr(fuse_mount, "DEVICE", tmp_path / "none")  # so an attempted start raises another error
    for _ in range(2):
        with pytest.raises(Refusal, match=f"process {stuck.pid}, was killed and does not end") as caught:
            one.start(["member"])
        assert caught.value.code == Code.UNAVAILABLE
        one.stop()
    os.kill(stuck.pid, signal.SIGKILL)
    stuck.wait()
    with pytest.raises(FileNotFoundError):
        one.start(["member"])
