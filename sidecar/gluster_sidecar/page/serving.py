"""Follows the cluster and serves the page, on an operator's machine or in a pod."""

from __future__ import annotations

import contextlib
import threading
from collections.abc import Callable
from typing import Final

from gluster_sidecar.errors import NONSENSE, SidecarError
from gluster_sidecar.status.overview import happened, status
from gluster_sidecar.status.reader import Reader

from .document import Shown
from .history import remembered
from .lists import Use
from .server import server
from .state import Board

USE_SECONDS: Final = 60.0
"""The interval for reading claims and their pods. Each namespace with a claim costs a request."""


def serve(reader: Reader, address: tuple[str, int], key: str, opened: Callable[[int], None]) -> None:
    """Serves forever. Calls `opened` with the port once the page is ready. See `server` for `key`.

    Raises OSError if the port is taken, and Unavailable.
    """
    boards, stop = list[Board](), threading.Event()
    with (
        server(address, key, lambda path: boards[0].answer(path)) as serves,
        contextlib.closing(reader.follow()) as followed,
    ):
        try:
            for objects in followed:
                view, events = status(objects), happened(objects)
                if boards:
                    boards[0].take(view, events)
                    continue
                boards.append(Board(Shown(view)))
                boards[0].take(view, events)
                threading.Thread(target=serves.serve_forever, name="page", daemon=True).start()
                more = (reader, boards[0], stop)
                threading.Thread(target=_read_more, args=more, name="claims", daemon=True).start()
                opened(serves.server_port)
        finally:
            stop.set()
            if boards:
                serves.shutdown()


def _read_more(reader: Reader, board: Board, stop: threading.Event) -> None:
    """Reads the leader's history once, then the claims periodically."""
    with contextlib.suppress(SidecarError, *NONSENSE):  # the curves begin now instead
        observations, _ = reader.observed()
        board.recall(*remembered(observations, board.shown.view))
    while not stop.is_set():
        try:
            use = Use(*reader.users(), *reader.provisioned())
        except (SidecarError, *NONSENSE) as error:
            use = Use(unknown=str(error))
        board.use(use)
        stop.wait(USE_SECONDS)
