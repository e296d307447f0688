"""Reads from a pool's API server. Waiting tests poll constantly, and one `kubectl` process per request used a
quarter of the machine."""

from __future__ import annotations

import json
import socket
from contextlib import closing
from http.client import HTTPConnection
from pathlib import Path
from typing import Any

from lab.waiting import looks

SECONDS = 600


def get(proxy: Path, path: str) -> Any:
    """The object or list at `path` in the namespace `default`; empty if there is none.

    `proxy`: the socket of `kubectl proxy`, which can be reached from outside the pool's network.
    """
    for waited in looks():  # on a busy machine the proxy may lose its connection
        status, text = _ask(proxy, path)
        if status in (200, 404):
            break
        assert waited < SECONDS, text
    return json.loads(text) if status == 200 else {}


def _ask(proxy: Path, path: str) -> tuple[int, bytes]:
    with closing(HTTPConnection("localhost")) as connection:
        connection.sock = socket.socket(socket.AF_UNIX)
        connection.sock.settimeout(SECONDS)
        connection.sock.connect(str(proxy))
        connection.request("GET", f"/api/v1/namespaces/default/{path}")
        answer = connection.getresponse()
        return answer.status, answer.read()
