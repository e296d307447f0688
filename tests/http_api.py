"""A small real server in place of the API server, for the official client. tests/engine has the real one."""

from __future__ import annotations

import hashlib
import json
import re
import threading
from base64 import b64encode
from contextlib import contextmanager, suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import unquote_plus

import pytest
from websocket import ABNF, frame_buffer

SUCCESS = b'\x03{"status": "Success"}'


class Request(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_GET(self):
        self.body = json.loads(self.rfile.read(int(self.headers["Content-Length"] or 0)) or "null")
        self.server.requests.append(self)
        routes = reversed(self.server.routes.items())
        answers = (answer for pattern, answer in routes if re.search(pattern, unquote_plus(self.path)))
        answer = next(answers, (403, {"message": "it is forbidden"}))
        with suppress(OSError):
            if callable(answer):
                self.close_connection = True
                answer(self)
            else:
                self.answer(*(answer if isinstance(answer, tuple) else (200, answer)))

    do_POST = do_PATCH = do_DELETE = do_GET

    def answer(self, status, body):
        content = (body if isinstance(body, str) else json.dumps(body)).encode()
        self.send_response(status)
        self.send_header("Content-Length", str(len(content)))
        self.send_header("Connection", "close")
        self.end_headers()
        self.wfile.write(content)

    def stream(self, chunks):
        """Then stays silent until the client hangs up."""
        self.wfile.write(b"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n")
        for chunk in chunks:
            self.wfile.write(b"%x\r\n%s\r\n" % (len(chunk), chunk))
        self.rfile.read()

    def upgrade(self, *messages, protocol=None):
        """Becomes a WebSocket, and sends the messages."""
        key = self.headers["Sec-WebSocket-Key"] + "258EAFA5-E914-47DA-95CA-C5AB0DC85B11"
        self.send_response(101)
        self.send_header("Upgrade", "websocket")
        self.send_header("Connection", "Upgrade")
        self.send_header("Sec-WebSocket-Accept", b64encode(hashlib.sha1(key.encode()).digest()).decode())
        self.send_header(
            "Sec-WebSocket-Protocol", protocol or self.headers["Sec-WebSocket-Protocol"].split(",")[0]
        )
        self.end_headers()
        self.send(*messages)

    def send(self, *messages):
        for message in messages:
            self.wfile.write(ABNF(1, opcode=ABNF.OPCODE_BINARY, mask_value=0, data=message).format())

    def receive(self):
        def read(count):
            if not (data := self.rfile.read(count)):
                raise ConnectionResetError
            return data

        return frame_buffer(read, True).recv_frame().data

    def log_message(self, *_):
        pass


def prints(text):
    """The answer to an `exec` that succeeds."""
    return lambda request: request.upgrade(b"\x01" + text.encode(), SUCCESS)


def kubeconfig(url, user=None, namespace="storage", **cluster):
    return {
        "clusters": [{"name": "mine", "cluster": {"server": url, **cluster}}],
        "contexts": [{"name": "mine", "context": {"cluster": "mine", "user": "me", "namespace": namespace}}],
        "users": [{"name": "me", "user": user or {"token": "mine"}}],
        "current-context": "mine",
    }


@contextmanager
def serving(folder, tls=None):
    """Yields a server that `$KUBECONFIG` names. Its `routes` map a pattern of the URL to a body, to a status
    and a body, or to a function of the `Request`. The last that matches wins, and all else is forbidden."""
    with ThreadingHTTPServer(("127.0.0.1", 0), Request) as server, pytest.MonkeyPatch.context() as patch:
        if tls:
            server.socket = tls.wrap_socket(server.socket, server_side=True)
        server.routes, server.requests, server.kubeconfig = {}, [], folder / "kubeconfig"
        server.url = f"{'https' if tls else 'http'}://127.0.0.1:{server.server_port}"
        server.kubeconfig.write_text(json.dumps(kubeconfig(server.url)))
        patch.setenv("KUBECONFIG", str(server.kubeconfig))
        patch.setenv("no_proxy", "127.0.0.1")
        threading.Thread(target=server.serve_forever, args=(0.01,)).start()
        try:
            yield server
        finally:
            server.shutdown()


@pytest.fixture
def http_api(tmp_path):
    with serving(tmp_path) as server:
        yield server
