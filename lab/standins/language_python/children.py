"""The language host's child processes. They are stopped when their RPC ends, or by `stop`."""

from __future__ import annotations

import contextlib
import queue
import signal
import subprocess
import threading
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from typing import IO, Final

import grpc

PATIENCE: Final = 5.0
"""Seconds between SIGINT and SIGKILL."""
_Chunk = tuple[str, bytes]


class Children:
    """Thread-safe."""

    def __init__(self) -> None:
        self._lock, self._running = threading.Lock(), set[subprocess.Popen[bytes]]()

    @contextlib.contextmanager
    def start(
        self,
        argv: Sequence[str],
        folder: Path,
        env: Mapping[str, str],
        context: grpc.ServicerContext,
        piped: bool,
    ) -> Iterator[subprocess.Popen[bytes]]:
        pipe = subprocess.PIPE if piped else None
        child = subprocess.Popen(
            argv, cwd=folder, env=env, stdin=subprocess.DEVNULL, stdout=pipe, stderr=pipe
        )
        with self._lock:
            self._running.add(child)
        # The RPC ends early if the engine cancels it.
        context.add_callback(lambda: _end(child))
        try:
            yield child
        finally:
            _end(child)
            with self._lock:
                self._running.discard(child)

    def interrupt(self) -> None:
        """Starts stopping all children and returns immediately."""
        for child in self._all():
            threading.Thread(target=_end, args=(child,), daemon=True).start()

    def stop(self) -> None:
        for child in self._all():
            _end(child)

    def _all(self) -> list[subprocess.Popen[bytes]]:
        with self._lock:
            return list(self._running)


def _end(child: subprocess.Popen[bytes]) -> None:
    """Stops a child like the real host: `Cancel` and `WaitDelay` of its exec.Cmd (pulumi PRs 22374, 22397).

    The SDK's runner does not handle KeyboardInterrupt. To avoid a traceback, a program sets SIGINT to
    SIG_DFL.
    """
    if child.poll() is None:
        child.send_signal(signal.SIGINT)
        try:
            child.wait(PATIENCE)
        except subprocess.TimeoutExpired:
            child.kill()


def output(child: subprocess.Popen[bytes]) -> Iterator[_Chunk]:
    """Yields the child's output as it arrives: the stream (`stdout` or `stderr`) and the bytes."""
    chunks: queue.Queue[_Chunk | None] = queue.Queue()

    def read(name: str, pipe: IO[bytes]) -> None:
        while data := pipe.read1(65536):  # type: ignore[attr-defined]
            chunks.put((name, data))
        pipe.close()
        chunks.put(None)

    pipes = [(name, pipe) for name, pipe in (("stdout", child.stdout), ("stderr", child.stderr)) if pipe]
    for name, pipe in pipes:
        threading.Thread(target=read, args=(name, pipe), daemon=True).start()
    left = len(pipes)
    while left:
        chunk = chunks.get()
        if chunk is None:
            left -= 1
        else:
            yield chunk
