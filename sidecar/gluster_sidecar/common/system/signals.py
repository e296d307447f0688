"""Tells a program with several threads that it should stop."""

from __future__ import annotations

import os
import signal
import threading
from collections.abc import Callable
from typing import Final

STOPPING: Final = (signal.SIGTERM, signal.SIGINT)


def on_stop(action: Callable[[], None]) -> None:
    """Calls `action` after SIGTERM or SIGINT, at least once and from any thread. Call it in the main thread.

    A handler alone is not enough. Python runs it only in the main thread, which sleeps on if the kernel has
    given the signal to another. The wakeup pipe gets every signal.
    """
    reader, writer = os.pipe()
    os.set_blocking(writer, False)
    signal.set_wakeup_fd(writer)
    for number in STOPPING:
        signal.signal(number, lambda *_: action())

    def listen() -> None:
        while True:
            if os.read(reader, 1)[0] in STOPPING:
                action()

    threading.Thread(target=listen, name="signals", daemon=True).start()
