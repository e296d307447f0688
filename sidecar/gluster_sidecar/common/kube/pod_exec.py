"""Reads the output of a pod's `exec` from a WebSocket (RFC 6455), because the image has no kubectl.

The client sends no frames. The first byte of each message names its channel.
"""

from __future__ import annotations

import json
import os
import ssl
from base64 import b64encode
from collections.abc import Callable, Iterator, Mapping
from contextlib import closing
from http import HTTPStatus
from http.client import HTTPException, HTTPSConnection
from typing import Final
from urllib.parse import urlsplit

from gluster_sidecar.errors import MALFORMED_OBJECT_ERRORS, ApiError

OUTPUT, STATUS = b"\x01", b"\x03"
_FINAL: Final = 0x80
_CLOSE: Final = 8
"""The first opcode of control frames. Ping and pong follow it."""
_LENGTH_BYTES: Final = {126: 2, 127: 8}


def run(url: str, credentials: Mapping[str, str], context: ssl.SSLContext | None, seconds: float) -> str:
    """Returns the command's output. Raises ApiError, also after `seconds` of silence."""
    to = urlsplit(url)
    headers = {
        **credentials,
        "Connection": "Upgrade",
        "Upgrade": "websocket",
        "Sec-WebSocket-Version": "13",
        "Sec-WebSocket-Key": b64encode(os.urandom(16)).decode(),
        "Sec-WebSocket-Protocol": "v4.channel.k8s.io",
    }
    try:
        with closing(HTTPSConnection(to.netloc, timeout=seconds, context=context)) as connection:
            connection.request("GET", f"{to.path}?{to.query}", headers=headers)
            answer = connection.getresponse()
            if answer.status != HTTPStatus.SWITCHING_PROTOCOLS:
                said = " ".join(answer.read(500).decode(errors="replace").split())
                raise ApiError(f"{to.path}: {said}", answer.status)
            return output(answer.fp.read)
    except (HTTPException, OSError, *MALFORMED_OBJECT_ERRORS) as error:
        raise ApiError(f"{to.path}: incomplete answer: {error}") from error


def output(read: Callable[[int], bytes]) -> str:
    """Collects the output. Raises ApiError unless the server confirms that the command succeeded."""
    found = bytearray()
    for message in _messages(read):
        channel, data = message[:1], message[1:]
        if channel == OUTPUT:
            found += data
        elif channel == STATUS and data:
            status = json.loads(data)
            if status["status"] != "Success":
                raise ApiError(status["message"])
            return found.decode(errors="replace")
    raise ApiError("the connection ended before the command did")


def _messages(read: Callable[[int], bytes]) -> Iterator[bytes]:
    message = b""
    while len(head := read(2)) == 2:
        opcode, length = head[0] & 0x0F, head[1]
        if length in _LENGTH_BYTES:
            length = int.from_bytes(read(_LENGTH_BYTES[length]))
        data = read(length)
        if opcode == _CLOSE or len(data) < length:
            return
        if opcode < _CLOSE:
            message += data
            if head[0] & _FINAL:
                yield message
                message = b""
