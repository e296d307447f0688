"""The sidecar as a process: its threads and its clock."""

from __future__ import annotations

import subprocess
import sys
import time
from pathlib import Path

import pytest

from tests.sidecar.large import large_pool

FAILS = """
import threading
from gluster_sidecar.common.system.threads import end_process_with_any_thread
end_process_with_any_thread()
threading.Thread(target=lambda: 1 / 0, name="machines").start()
"""


def test_a_thread_that_fails_ends_the_process() -> None:
    sidecar = Path(__file__).parents[4] / "sidecar"
    done = subprocess.run([sys.executable, "-c", FAILS], cwd=sidecar, capture_output=True, text=True)
    assert (done.returncode, done.stderr.splitlines()[0]) == (1, "thread machines has ended")


@pytest.mark.linux
def test_a_lease_runs_out_while_the_machine_is_suspended(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    read = time.clock_gettime
    with large_pool(tmp_path, 2, me=1) as (loop, _):
        now = loop.clock()
        assert loop.lease.contend(now)
        monkeypatch.setattr(
            time, "clock_gettime", lambda which: read(which) + 60 * (which == time.CLOCK_BOOTTIME)
        )
        assert not loop.lease.held(loop.clock())
