"""An HTTP server that answers a bounded number of callers at once, each in a thread."""

from __future__ import annotations

import contextlib
import socket
import threading
from collections.abc import Callable
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any, Final

FREED_SECONDS: Final = 1.0
"""How long the handler of a dropped connection may take to finish."""
MOST_CALLERS: Final = 32
"""The limit for a health port. The kubelet sends one probe at a time; Prometheus and operators add more."""
IDLE_SECONDS: Final = 5
"""A health port closes a connection that is idle for this long."""


class BoundedServer(ThreadingHTTPServer):
    """Drops the oldest connection when a new one arrives while `most` are open.

    A response takes milliseconds. A caller that holds idle connections open would otherwise block the
    kubelet's probes and get the container killed.
    """

    daemon_threads = True
    request_queue_size = 128

    def __init__(self, address: tuple[str, int], handler: type[BaseHTTPRequestHandler], most: int) -> None:
        self._slots = threading.BoundedSemaphore(most)
        self._open: dict[Any, None] = {}
        """Connections, the oldest first."""
        super().__init__(address, handler)

    def process_request(self, request: Any, client_address: Any) -> None:
        if not self._slots.acquire(blocking=False):
            with contextlib.suppress(OSError, StopIteration, RuntimeError):  # it may be closing already
                next(iter(self._open)).shutdown(socket.SHUT_RDWR)
            if not self._slots.acquire(timeout=FREED_SECONDS):
                self.shutdown_request(request)
                return
        self._open[request] = None
        super().process_request(request, client_address)

    def process_request_thread(self, request: Any, client_address: Any) -> None:
        try:
            super().process_request_thread(request, client_address)
        finally:
            self._open.pop(request, None)
            self._slots.release()


def serve_text(port: int, answer: Callable[[str], tuple[int, str]], look_seconds: float) -> BoundedServer:
    """Serves a health port in a thread until `shutdown()`, which takes up to `look_seconds`.

    `answer` returns status and text for a path. Raises OSError if the port is taken.
    """

    class Handler(BaseHTTPRequestHandler):
        timeout = IDLE_SECONDS

        def do_GET(self) -> None:
            status, text = answer(self.path)
            self.send_response(status)
            self.send_header("Content-Type", "text/plain; charset=utf-8")
            self.end_headers()
            self.wfile.write(text.encode())

        def log_message(self, format: str, *args: object) -> None:
            """Probes are not logged."""

    server = BoundedServer(("", port), Handler, MOST_CALLERS)
    threading.Thread(target=server.serve_forever, args=(look_seconds,), name="health", daemon=True).start()
    return server
