"""A busy pod: many processes that repeat one kind of work in a folder."""

import os
import signal
import subprocess
import sys
from contextlib import contextmanager

from tests.integration.commands import wait_for

_START = """
import os, sys
folder, count = sys.argv[1], int(sys.argv[2])
steps = int(sys.argv[3])
os.chdir(folder)
for number in range(count):  # beforehand: under load, each would wait for all before it
    os.makedirs(f"d{number}", exist_ok=True)
for number in range(count):
    if not os.fork():
        break
else:
    os.wait()
    os.killpg(0, 9)
"""
WORK = {
    "small writers": """
while True:
    for name in range(20):
        with open(f"d{number}/{name}", "wb") as file:
            file.write(bytes(4096))
        os.write(steps, b".")
    for name in range(20):
        os.unlink(f"d{number}/{name}")
        os.write(steps, b".")
""",
    "large writers": """
file, block = os.open(f"large{number}", os.O_WRONLY | os.O_CREAT), os.urandom(1 << 20)
while True:
    for place in range(32):
        os.pwrite(file, block, place << 20)
        os.write(steps, b".")
    os.fsync(file)
""",
}


@contextmanager
def running(kind, count, folder):
    """Yields a function that returns how many steps are done. It fails once a process has had an error."""
    with open(os.memfd_create("steps"), "ab") as file:
        descriptor = os.open(f"/proc/self/fd/{file.fileno()}", os.O_WRONLY | os.O_APPEND)
        command = [sys.executable, "-S", "-c", _START + WORK[kind], str(folder), str(count), str(descriptor)]
        parent = subprocess.Popen(command, pass_fds=[descriptor], start_new_session=True)
        os.close(descriptor)

        def steps():
            assert parent.poll() is None, f"one of the {kind} has failed"
            return os.fstat(file.fileno()).st_size

        try:
            wait_for(f"the {kind} have begun", lambda: steps() >= 2 * count)
            yield steps
        finally:
            if parent.poll() is None:
                os.killpg(parent.pid, signal.SIGKILL)
            parent.wait()


def save_and_read(folder, number):
    """What a quiet pod does."""
    with (folder / str(number % 20)).open("wb") as file:
        file.write(bytes(4096))
        file.flush()
        os.fsync(file.fileno())
    assert len((folder / "0").read_bytes()) == 4096
