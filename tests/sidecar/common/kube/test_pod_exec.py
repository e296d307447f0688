"""The frames of an `exec`. tests/e2e/security/test_scrub.py reads them from a real API server."""

from __future__ import annotations

from io import BytesIO

import pytest
from gluster_sidecar.common.kube.pod_exec import OUTPUT, STATUS, output
from gluster_sidecar.errors import ApiError


def frame(data: bytes, first: int = 0x82) -> bytes:
    return bytes([first, len(data)]) + data


SUCCESS = frame(STATUS + b'{"status": "Success"}')


def test_long_and_fragmented_messages_are_joined() -> None:
    frames = (
        *(frame(OUTPUT + b"a", 0x02), frame(b"ping", 0x89), frame(b"b", 0x80)),
        b"\x82\x7e\x01\x00" + OUTPUT + b"c" * 255,
        b"\x82\x7f" + (65536).to_bytes(8) + OUTPUT + b"d" * 65535,
        SUCCESS,
    )
    assert output(BytesIO(b"".join(frames)).read) == "ab" + "c" * 255 + "d" * 65535


def test_output_counts_only_with_a_confirmed_success() -> None:
    whole = frame(OUTPUT + b"{}") + SUCCESS
    failed = frame(STATUS + b'{"status": "Failure", "message": "killed"}')
    for stream in (failed, *(whole[:length] for length in range(len(whole)))):
        with pytest.raises(ApiError):
            output(BytesIO(stream).read)
