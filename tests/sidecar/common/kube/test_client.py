"""The API client against a real HTTP server: tokens, conflicts, refusals."""

from __future__ import annotations

import json
import socket
import ssl
import subprocess
import threading
from collections.abc import Iterator
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path

import pytest
from gluster_sidecar.common.kube.client import Api
from gluster_sidecar.common.kube.tls import client_context
from gluster_sidecar.errors import ApiError, Conflict


class Server(HTTPServer):
    status = 200
    token = "first"
    tls: ssl.SSLContext | None = None

    def get_request(self) -> tuple[socket.socket, object]:
        plain, address = super().get_request()
        return self.tls.wrap_socket(plain, server_side=True) if self.tls else plain, address


class Answer(BaseHTTPRequestHandler):
    server: Server

    def do_GET(self) -> None:
        known = self.headers["Authorization"] == f"Bearer {self.server.token}"
        body = json.dumps({"message": "said by the server"}).encode()
        self.send_response(self.server.status if known else 401)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    do_POST = do_GET

    def log_message(self, format: str, *args: object) -> None:
        pass


@pytest.fixture
def server() -> Iterator[Server]:
    with Server(("127.0.0.1", 0), Answer) as found:
        thread = threading.Thread(target=found.serve_forever)
        thread.start()
        yield found
        found.shutdown()
        thread.join()


@pytest.fixture
def api(server: Server, tmp_path: Path) -> Api:
    (tmp_path / "token").write_text("first\n")
    return Api(f"http://127.0.0.1:{server.server_port}", token_file=tmp_path / "token", context=None)


def test_a_rotated_token_is_read_again(server: Server, api: Api, tmp_path: Path) -> None:
    """Mistake 5: the original read the token once at startup, and got 401 forever after a rotation."""
    assert api.get("/x")["message"]
    server.token = "second"
    with pytest.raises(ApiError) as caught:
        api.get("/x")
    assert caught.value.status == 401
    (tmp_path / "token").write_text("second\n")
    assert api.get("/x")["message"]


def test_a_conflict_is_distinguished_from_other_errors(server: Server, api: Api) -> None:
    for status, kind in ((409, Conflict), (403, ApiError)):
        server.status = status
        with pytest.raises(ApiError, match="said by the server") as caught:
            api.create("/x", {})
        assert type(caught.value) is kind
        assert caught.value.status == status


def test_an_unreachable_server_raises_an_api_error(tmp_path: Path) -> None:
    with pytest.raises(ApiError, match="does not answer"):
        Api("http://127.0.0.1:9", token_file=None, context=None).get("/x")


@pytest.mark.linux
def test_an_authority_that_was_rotated_is_read_again(server: Server, tmp_path: Path) -> None:
    token, key, trusted = tmp_path / "token", tmp_path / "key", tmp_path / "ca.crt"
    token.write_text(server.token)

    def rotate() -> None:
        new = "openssl req -x509 -newkey ed25519 -nodes -subj /CN=api -addext subjectAltName=IP:127.0.0.1"
        subprocess.run([*new.split(), "-keyout", key, "-out", trusted], check=True, capture_output=True)
        server.tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        server.tls.load_cert_chain(trusted, key)

    rotate()
    api = Api(f"https://127.0.0.1:{server.server_port}", token_file=token, context=trusted)
    assert api.get("/x")["message"]
    rotate()
    assert api.get("/x")["message"]


def test_no_connection_changes_the_protocols_that_another_thread_may_be_reading():
    context, hello = client_context(None), ssl.MemoryBIO()
    context.set_alpn_protocols(["changed"])
    with pytest.raises(ssl.SSLWantReadError):
        context.wrap_bio(ssl.MemoryBIO(), hello, server_hostname="api").do_handshake()
    assert b"http/1.1" in hello.read()


@pytest.mark.parametrize(("date", "expected"), [("Sun, 09 Sep 2001 01:46:40 GMT", 1e9 + 0.5), ("soon", None)])
def test_an_answer_tells_the_servers_time(api, monkeypatch, date, expected):
    monkeypatch.setattr(Answer, "date_time_string", lambda _: date)
    monkeypatch.setattr("gluster_sidecar.common.system.clock.now", lambda: 7.0)
    assert api.server_time() is None
    api.get("/version")
    assert api.server_time() == expected
