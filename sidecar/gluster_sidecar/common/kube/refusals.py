"""Turns an error response of the API server into an exception."""

from __future__ import annotations

import json
from http import HTTPStatus

from gluster_sidecar.errors import MALFORMED_OBJECT_ERRORS, ApiError, Conflict


def refusal(status: int, body: bytes, prefix: str = "") -> ApiError:
    r"""Keeps the whole message, on one line: a policy engine gives its reason in a later one.

    >>> refusal(409, b'{"message": "denied:\\n by a rule"}'), refusal(502, b"")
    (Conflict('denied: by a rule'), ApiError('HTTP status 502'))
    """
    try:
        words = json.loads(body)["message"].split()
    except MALFORMED_OBJECT_ERRORS:
        words = body[:200].decode(errors="replace").split()
    kind = Conflict if status == HTTPStatus.CONFLICT else ApiError
    return kind(prefix + (" ".join(words) or f"HTTP status {status}"), status)
