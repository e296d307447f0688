"""A program stops when it is told to, whichever of its threads gets the signal."""

import subprocess
import sys
from pathlib import Path

import pytest

PROGRAM = """
import signal, sys, threading, time
from gluster_sidecar.system import signals

def take_the_signal():
    asleep.wait()
    time.sleep(0.1)  # a main thread that is still awake would run the handler
    signal.raise_signal(signal.Signals[sys.argv[1]])

stop, asleep = threading.Event(), threading.Event()
signals.on_stop(stop.set)
threading.Thread(target=take_the_signal).start()
asleep.set()
stop.wait()
print("stopped")
"""


@pytest.mark.parametrize("name", ["SIGTERM", "SIGINT"])
def test_a_signal_in_another_thread_wakes_the_main_thread(name):
    sidecar = Path(__file__).parents[3] / "sidecar"
    done = subprocess.run(
        [sys.executable, "-c", PROGRAM, name], cwd=sidecar, capture_output=True, text=True, timeout=60
    )
    assert (done.returncode, done.stdout, done.stderr) == (0, "stopped\n", "")
