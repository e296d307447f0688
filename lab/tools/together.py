"""Runs builds side by side: each has phases that wait for the network, or use one processor."""

from __future__ import annotations

import threading
from collections.abc import Callable
from concurrent.futures import Future
from typing import TypeVar

Result = TypeVar("Result")


def begin(work: Callable[[], Result]) -> Future[Result]:
    """Starts `work` in a thread. Unlike an executor's, it does not keep the process alive after Ctrl-C."""
    future = Future[Result]()

    def run() -> None:
        try:
            future.set_result(work())
        except BaseException as error:  # `result` raises it in the caller's thread
            future.set_exception(error)

    threading.Thread(target=run, daemon=True).start()
    return future
