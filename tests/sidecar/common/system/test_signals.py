"""A program stops when it is told to, whichever of its threads gets the signal."""

import subprocess
import sys
from pathlib import Path

import pytest

PROGRAM = """
import signal, sys, threading
from gluster_sidecar.common.system import signals

def take_the_signal():
    asleep.wait()
    signal.raise_signal(signal.Signals[sys.argv[1]])

sys.setswitchinterval(600)  # so the other thread runs only once the main thread blocks
stop, asleep = threading.Event(), threading.Event()
signals.on_stop(stop.set)
threading.Thread(target=take_the_signal).start()
asleep.set()
stop.wait()
print("stopped")
"""


@pytest.mark.parametrize("name", ["SIGTERM", "SIGINT"])
def test_a_signal_in_another_thread_wakes_the_main_thread(name):
    sidecar = Path(__file__).parents[4] / "sidecar"
    done = subprocess.run(
        [sys.executable, "-c", PROGRAM, name], cwd=sidecar, capture_output=True, text=True, timeout=60
    )
    assert (done.returncode, done.stdout, done.stderr) == (0, "stopped\n", "")
