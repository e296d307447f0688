"""The one place that runs a program and waits for its output. Every wait has a timeout.

`subprocess.run(timeout=...)` kills only the program, and then waits for it and for every process that holds
its pipes. Its children survive (the gluster CLI would leak one `glfsheal` per observation). Also, a process
whose request a FUSE server has taken survives SIGKILL until that server answers.
"""

from __future__ import annotations

import contextlib
import os
import selectors
import signal
import subprocess
import time
from collections.abc import Sequence
from dataclasses import dataclass
from typing import IO, Final

from gluster_sidecar.errors import SidecarError

ANSWER_BYTES: Final = 64 << 20
"""`volume status` of 1,000 bricks is 1 MB."""
LOOK_SECONDS: Final = 0.05
"""How often to check for the exit of a program that closed its output or passed it to a child."""
END_SECONDS: Final = 1.0
"""How long a killed program may take to exit. After that it is abandoned."""


class NoAnswer(SidecarError):
    """The program could not be started, timed out, or exceeded the output limit."""


@dataclass(frozen=True, slots=True)
class ProcessResult:
    """A program's exit status (0: success; negative: killed by that signal) and its output."""

    status: int
    output: str
    errors: str


def run(
    command: Sequence[str], seconds: float, most: int = ANSWER_BYTES, *, holds: Sequence[int] = ()
) -> ProcessResult:
    """Runs a program in its own session, without input, for at most `seconds`. Kills the rest of its process
    group when it exits, times out, or prints more than `most` bytes.

    `holds`: descriptors that the program inherits and keeps open until it exits, even if it outlives the
    kill. Invalid UTF-8 is replaced. Raises NoAnswer.
    """
    try:
        process = subprocess.Popen(
            command,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
            start_new_session=True,
            pass_fds=holds,
        )
    except OSError as error:
        raise NoAnswer(str(error)) from error
    assert process.stdout
    assert process.stderr
    said: dict[IO[bytes], bytearray] = {process.stdout: bytearray(), process.stderr: bytearray()}
    deadline = time.monotonic() + max(seconds, 0)
    try:
        wrong = _listen(process.pid, said, deadline, most)
    finally:
        _end(process, said, most)
    if wrong:
        raise NoAnswer(wrong)
    output, errors = (bytes(text).decode(errors="replace") for text in said.values())
    return ProcessResult(process.returncode, output, errors)


def _listen(pid: int, said: dict[IO[bytes], bytearray], deadline: float, most: int) -> str:
    """Collects output until the program exits, or returns why it gave up. Does not reap the program, so its
    process group id stays reserved."""
    with selectors.DefaultSelector() as open_:
        for pipe in said:
            os.set_blocking(pipe.fileno(), False)
            open_.register(pipe, selectors.EVENT_READ, pipe)
        while not _ended(pid):
            left = deadline - time.monotonic()
            if left <= 0:
                return "timed out"
            if not open_.get_map():
                time.sleep(min(left, LOOK_SECONDS))
                continue
            for key, _ in open_.select(min(left, LOOK_SECONDS)):
                if not _take(said, key.data):
                    open_.unregister(key.fileobj)
            if any(len(text) > most for text in said.values()):
                return f"it printed more than {most} bytes"
    return ""


def _ended(pid: int) -> bool:
    return os.waitid(os.P_PID, pid, os.WEXITED | os.WNOHANG | os.WNOWAIT) is not None


def _take(said: dict[IO[bytes], bytearray], pipe: IO[bytes]) -> bool:
    """Reads one chunk from the pipe. Returns whether more may follow."""
    try:
        chunk = os.read(pipe.fileno(), 1 << 16)
    except BlockingIOError:
        return True
    said[pipe] += chunk
    return bool(chunk)


def _end(process: subprocess.Popen[bytes], said: dict[IO[bytes], bytearray], most: int) -> None:
    with contextlib.suppress(ProcessLookupError):
        os.killpg(process.pid, signal.SIGKILL)
    with contextlib.suppress(subprocess.TimeoutExpired):
        process.wait(END_SECONDS)  # on timeout, the next Popen reaps it
    for pipe in said:
        before = -1
        while before < len(said[pipe]) <= most:  # drain the remaining output
            before = len(said[pipe])
            _take(said, pipe)
        pipe.close()
