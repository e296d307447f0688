"""A process on another machine, or in a pod, that runs the functions of `programs` on request."""

import json
import select
import subprocess
from contextlib import contextmanager
from pathlib import Path

from tests.waiting import PATIENCE

PROGRAMS = "".join(
    line
    for name in ("long_runs.py", "calls.py", "programs.py")
    for line in Path(__file__).with_name(name).read_text().splitlines(keepends=True)
    if not line.startswith("from tests.")
)
"""These files as one script, because the other machine has no checkout."""


class Remote:
    """`remote.name(...)` calls that function, and raises its OSError. `begin` and `end` let several run."""

    def __init__(self, enter, folder, programs=PROGRAMS):
        pipe = subprocess.PIPE
        command = [*enter, "python3", "-c", programs, folder]
        self._process = subprocess.Popen(command, stdin=pipe, stdout=pipe, text=True)

    def __getattr__(self, name):
        return lambda *arguments: self.begin(name, *arguments).end()

    def begin(self, name, *arguments):
        self._process.stdin.write(json.dumps([name, arguments]) + "\n")
        self._process.stdin.flush()
        return self

    def has_answered(self, seconds=0):
        return bool(select.select([self._process.stdout], [], [], seconds)[0])

    def end(self):
        assert self.has_answered(PATIENCE), "the call hangs"
        error, value = json.loads(self._process.stdout.readline())
        if error:
            raise OSError(error, value)
        return value

    def errno(self):
        """As `end`, but returns the call's error number, or 0."""
        try:
            self.end()
        except OSError as error:
            return error.errno
        return 0

    def stop(self):
        self._process.stdin.close()
        self._process.stdout.close()
        try:
            self._process.wait(10)
        except subprocess.TimeoutExpired:
            self._process.kill()  # and no wait: a process in a deadlock does not end


@contextmanager
def applications(enter, folder):
    """Yields the `start` of `promises`. `enter` has the command that enters each machine."""
    started = []

    def start(machine):
        started.append(Remote(enter[machine], folder))
        started[-1].call("getpid")
        return started[-1]

    start.name = folder.rpartition("/")[2]
    try:
        yield start
    finally:
        for one in started:
            one.stop()


def together(*calls):
    """Runs each `(remote, name, arguments...)` at the same time, and returns their values."""
    return [remote.end() for remote in [remote.begin(*call) for remote, *call in calls]]


def numbered_lines(run):
    """What an appender of `long_runs` has written."""
    return "".join(f"{number}\n" for number in range(run["steps"]))
