"""Ensures that no thread dies unnoticed: it is restarted, or it ends its process."""

from __future__ import annotations

import logging
import os
import threading
from collections.abc import Callable
from typing import Final

log = logging.getLogger(__name__)

RESTART_SECONDS: Final = 3


def keep_on(
    name: str,
    run: Callable[[threading.Event], None],
    stop: threading.Event,
    forget: Callable[[], None] = lambda: None,
) -> None:
    """Runs `run` in a thread. After an unexpected error, logs it, calls `forget` to withdraw the thread's
    reports, and restarts `run`. For processes whose exit would take down bricks or mounts."""

    def persist() -> None:
        while not stop.is_set():
            try:
                run(stop)
            except Exception:
                log.exception("restarting failed thread %s", name)
                forget()
                stop.wait(RESTART_SECONDS)

    threading.Thread(target=persist, name=name, daemon=True).start()


def end_process_with_any_thread() -> None:
    """From now on an error that ends a thread ends the process, with status 1. The kubelet restarts it."""

    def end(ended: threading.ExceptHookArgs) -> None:
        log.critical("thread %s has ended", ended.thread and ended.thread.name, exc_info=ended.exc_value)
        os._exit(1)

    threading.excepthook = end
