"""Runs long commands with a live line that shows the elapsed time, and logs their full output."""

from __future__ import annotations

import os
import signal
import subprocess
import sys
import time
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from pathlib import Path
from typing import Final

from lab.errors import LabError
from lab.tools import cache

Say = Callable[[str], None]

TICK: Final = 1.0
"""Seconds between two polls of the running command."""
QUIET_TICK: Final = 30.0
"""Seconds between two progress lines when standard error is not a terminal."""
DIES_WITH_US: Final = ("setpriv", "--pdeathsig", "TERM")
"""A command prefix that terminates the program when this process dies, even if it is killed."""
TAIL: Final = 15
"""The number of log lines shown after a failure."""


class Progress:
    """A progress line, updated in place on a terminal and printed periodically otherwise."""

    def __init__(self, title: str, say: Say) -> None:
        self.title = title
        self.say = say
        self.began = time.monotonic()
        self._live = sys.stderr.isatty()
        self._said = self.began

    @property
    def elapsed(self) -> float:
        """Seconds since this object was created."""
        return time.monotonic() - self.began

    def show(self, detail: str) -> None:
        text = f"{self.title}: {self.elapsed:.0f} s{', ' + detail if detail else ''}"
        if self._live:
            width = max(os.get_terminal_size(sys.stderr.fileno()).columns - 1, 20)
            print(f"\r\x1b[K{text[:width]}", end="", file=sys.stderr, flush=True)
        elif time.monotonic() - self._said >= QUIET_TICK:
            self._said = time.monotonic()
            self.say(text)

    def done(self, last: str = "") -> None:
        """Clears the line and prints `last` in its place."""
        if self._live:
            print("\r\x1b[K", end="", file=sys.stderr, flush=True)
        if last:
            self.say(last)


def nothing(_: list[str]) -> str:
    return ""


def watch(
    argv: Sequence[str],
    progress: Progress,
    *,
    log: str,
    detail: Callable[[list[str]], str] = nothing,
    cwd: Path | None = None,
    env: Mapping[str, str] | None = None,
    niceness: int = 5,
) -> list[str]:
    """Runs a program to completion and returns its output lines, including standard error.

    `detail` turns the lines so far into the text shown next to the time. If the program fails, prints the end
    of its output and raises LabError; the log has the full output. An interrupt terminates the program.
    """
    path = cache.logs() / f"{log}.log"
    with path.open("wb") as output:
        try:
            process = subprocess.Popen(
                [*DIES_WITH_US, "nice", "-n", str(niceness), *argv],
                stdin=subprocess.DEVNULL,
                stdout=output,
                stderr=output,
                cwd=cwd,
                env=env,
                process_group=0,
            )
        except FileNotFoundError as error:
            raise LabError(f"{progress.title}: {error.filename} is not installed") from error
    try:
        while True:
            with suppress(subprocess.TimeoutExpired):
                process.wait(TICK)
            if process.returncode is not None:
                break
            progress.show(detail(_lines(path)))
    finally:
        if process.returncode is None:
            os.killpg(process.pid, signal.SIGTERM)
            process.wait()
    lines = _lines(path)
    if process.returncode != 0:
        progress.done()
        for line in lines[-TAIL:]:
            progress.say(f"    {line}")
        said = next((line for line in reversed(lines) if line.strip()), f"status {process.returncode}")
        took = f"after {progress.elapsed:.0f} s"
        path = path.replace(path.with_suffix(".failed.log"))  # the next try would write over it
        raise LabError(f"{progress.title} failed {took}: {said.strip()[-300:]}; all of it: {path}")
    return lines


def _lines(path: Path) -> list[str]:
    return path.read_text(errors="replace").splitlines()
