"""The protocol between plugin and holder: one line of JSON each way over a Unix socket on the host.

It avoids gRPC so that the holder has no dependency that could force a restart.
"""

from __future__ import annotations

import json
import logging
import os
import socket
import socketserver
import threading
from collections.abc import Callable, Iterable, Mapping
from pathlib import Path
from typing import Any, Final

from gluster_sidecar.contract import HOLDER_SOCKET
from gluster_sidecar.contract.refusal import Code, Refusal

log = logging.getLogger(__name__)

SOCKET: Final = HOLDER_SOCKET
"""The socket's name in the driver's folder on the host."""
CALL_SECONDS: Final = 110
"""Less than the two minutes that the kubelet gives the plugin."""
HOLDER: Final = "the pod that holds this node's mounts"
PING: Final = "ping"
PING_SECONDS: Final = 4
"""Shorter than the kubelet's probe timeout. Otherwise repeated probes would use up the plugin's workers."""
LONGEST_ANSWER: Final = 4 << 20
"""Enough for the traffic of 20,000 claims."""
_LINE: Final = 65_536
_MOST_DESCRIPTORS: Final = 8

Method = Callable[..., Any]
"""Takes the fields of a request as keyword arguments and returns a JSON value. Raises Refusal."""


class Descriptors(tuple[int, ...]):
    """A result that passes open files. The server closes its own."""

    __slots__ = ()


class NotListening(Refusal):
    """No process has the socket."""


def call(path: Path, method: str, whom: str = HOLDER, seconds: float = CALL_SECONDS, /, **words: Any) -> Any:
    """Calls a method of the holder. Raises the holder's Refusal, or UNAVAILABLE if it does not respond."""
    try:
        with socket.socket(socket.AF_UNIX) as connection:
            connection.settimeout(PING_SECONDS if method == PING else seconds)
            connection.connect(str(path))
            connection.sendall(json.dumps({"method": method, **words}).encode() + b"\n")
            first, descriptors, _, _ = socket.recv_fds(connection, 1, _MOST_DESCRIPTORS)
            with connection.makefile("rb") as lines:
                answer = json.loads(first + lines.readline(LONGEST_ANSWER))
    except (OSError, ValueError) as error:
        kind = NotListening if isinstance(error, FileNotFoundError | ConnectionRefusedError) else Refusal
        raise kind(Code.UNAVAILABLE, f"{whom} does not answer at {path}: {error}") from error
    if "code" in answer:
        raise Refusal(Code(answer["code"]), answer["message"])
    if len(descriptors) != answer.get("descriptors", 0):
        _close(descriptors)
        raise Refusal(Code.INTERNAL, f"{whom} has sent open files, and this process may not receive them")
    return Descriptors(descriptors) or answer["result"]


def _close(descriptors: Iterable[int]) -> None:
    for descriptor in descriptors:
        os.close(descriptor)


class _Handler(socketserver.StreamRequestHandler):
    server: Server

    def handle(self) -> None:
        try:
            words = json.loads(self.rfile.readline(_LINE))
            method = self.server.methods[words.pop("method")]
        except (ValueError, KeyError, TypeError, AttributeError) as error:
            answer: dict[str, Any] = {"code": Code.INTERNAL, "message": f"no request: {error!r}"}
        else:
            answer = _answer(method, words)
        descriptors = Descriptors()
        if isinstance(answer.get("result"), Descriptors):
            descriptors = answer["result"]
            answer = {"result": None, "descriptors": len(descriptors)}
        line = json.dumps(answer).encode() + b"\n"
        try:
            sent = socket.send_fds(self.connection, [line], descriptors) if descriptors else 0
            if line[sent:]:
                self.wfile.write(line[sent:])
        except OSError as error:
            log.warning("the caller did not wait for an answer: %s", error)
        finally:
            _close(descriptors)


def _answer(method: Method, words: Mapping[str, Any]) -> dict[str, Any]:
    try:
        return {"result": method(**words)}
    except Refusal as refusal:
        log.warning("refused, %s: %s", refusal.code, refusal)
        return {"code": refusal.code, "message": str(refusal)}
    except Exception as error:
        # Report the error instead of raising it: this process holds mounts that pods are using.
        log.exception("%s failed", words)
        return {"code": Code.INTERNAL, "message": f"{type(error).__name__}: {error}"}


class Server(socketserver.ThreadingUnixStreamServer):
    """Serves `methods` at `path`, in a thread for each request."""

    daemon_threads = True

    def __init__(self, path: Path, methods: Mapping[str, Method]) -> None:
        path.parent.mkdir(parents=True, exist_ok=True)
        path.unlink(missing_ok=True)
        super().__init__(str(path), _Handler)
        path.chmod(0o600)
        self.methods = methods
        self._path, self._inode = path, path.stat().st_ino

    def started(self) -> Server:
        threading.Thread(target=self.serve_forever, name=self._path.name, daemon=True).start()
        return self

    def has_path(self) -> bool:
        """False once another server has taken it."""
        return self._path.stat().st_ino == self._inode

    def stop(self) -> None:
        self.shutdown()
        self.server_close()
