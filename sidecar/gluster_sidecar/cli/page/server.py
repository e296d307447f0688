"""A read-only HTTP server. It knows neither Kubernetes nor the contents of its responses."""

from __future__ import annotations

import contextlib
import hmac
import ipaddress
from collections.abc import Callable
from dataclasses import dataclass
from http.server import BaseHTTPRequestHandler
from typing import Final

from gluster_sidecar.common.system.http_server import BoundedServer

MOST_CALLERS: Final = 16
HEALTH: Final = "healthz"
"""The only path served to other Kubernetes nodes or pods."""
LOCAL: Final = ("127.0.0.1", "localhost", "[::1]")
IDLE_SECONDS: Final = 5
"""The server closes a connection that is idle for this long."""
HEADERS: Final = {
    # Forbids requests to other origins, and inline scripts and styles.
    "Content-Security-Policy": "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self';"
    " connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'",
    "Cross-Origin-Opener-Policy": "same-origin",
    "Cross-Origin-Resource-Policy": "same-origin",
    "Referrer-Policy": "no-referrer",
    "X-Content-Type-Options": "nosniff",
    "Cache-Control": "no-store",
}


@dataclass(frozen=True, slots=True)
class Response:
    kind: str
    body: bytes
    version: str = ""
    """The ETag; empty for static files."""
    age: int = 0
    """The number of seconds since the data was read."""


def requested_path(path: str, key: str, host: str, client: str) -> str | None:
    """Returns the requested path within the page; None if the caller must not learn that the page exists.

    >>> requested_path("/key/status.json", "key", "localhost:8080", "127.0.0.1")
    'status.json'

    `host` is the Host header. Without a key it must name this Kubernetes node, because a foreign page in the
    same browser could point its own name at this address (DNS rebinding).
    """
    if not ipaddress.ip_address(client).is_loopback:
        return HEALTH if path == f"/{HEALTH}" else None
    folder = f"/{key}/" if key else "/"
    if not hmac.compare_digest(path[: len(folder)].encode(), folder.encode()):
        return None
    return path[len(folder) :] if key or host.rpartition(":")[0] in LOCAL else None


def server(address: tuple[str, int], key: str, ask: Callable[[str], Response | None]) -> BoundedServer:
    """Returns a listening server, which responds once `serve_forever` runs. Raises OSError if the port is
    taken.

    `ask` gets the path after `/KEY/`, or after `/` if the key is empty. A caller without the key learns
    nothing.
    """

    class Handler(BaseHTTPRequestHandler):
        timeout = IDLE_SECONDS
        server_version, sys_version = "gluster", ""

        def handle(self) -> None:
            with contextlib.suppress(ConnectionError):  # a browser may disconnect at any time
                super().handle()

        def do_GET(self) -> None:
            path, host = self.path.partition("?")[0], self.headers.get("Host", "")
            wanted = requested_path(path, key, host, self.client_address[0])
            found = None if wanted is None else ask(wanted)
            if found is None:
                self._send(
                    404,
                    Response(
                        "text/plain", b"Nothing is here. The address is the one that the command printed.\n"
                    ),
                )
            elif found.version and found.version == self.headers.get("If-None-Match"):
                self._send(304, Response(found.kind, b"", found.version, found.age))
            else:
                self._send(200, found)

        do_HEAD = do_GET

        def _send(self, status: int, answer: Response) -> None:
            self.send_response(status)
            for name, value in HEADERS.items():
                self.send_header(name, value)
            self.send_header("Content-Type", f"{answer.kind}; charset=utf-8")
            self.send_header("Content-Length", str(len(answer.body)))
            if answer.version:
                self.send_header("ETag", answer.version)
                self.send_header("Age", str(answer.age))
            self.end_headers()
            if self.command != "HEAD":
                self.wfile.write(answer.body)

        def log_message(self, format: str, *args: object) -> None:
            """Logs nothing, to keep the operator's terminal clean."""

    return BoundedServer(address, Handler, MOST_CALLERS)
