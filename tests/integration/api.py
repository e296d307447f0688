"""Reads from a pool's API server. Tests that wait ask all the time, and a `kubectl` for each question took a
quarter of the machine."""

from __future__ import annotations

import json
import socket
from contextlib import closing
from http.client import HTTPConnection
from pathlib import Path
from typing import Any

SECONDS = 600


def get(proxy: Path, path: str) -> Any:
    """The object or list at `path` in the namespace `default`; empty if there is none.

    `proxy`: the socket of `kubectl proxy`, which can be reached from outside the pool's network.
    """
    with closing(HTTPConnection("localhost")) as connection:
        connection.sock = socket.socket(socket.AF_UNIX)
        connection.sock.settimeout(SECONDS)
        connection.sock.connect(str(proxy))
        connection.request("GET", f"/api/v1/namespaces/default/{path}")
        answer = connection.getresponse()
        text = answer.read()
    assert answer.status in (200, 404), text
    return json.loads(text) if answer.status == 200 else {}
