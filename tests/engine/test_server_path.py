"""The real `kubectl` reaches a server whose URL has a path, as behind Rancher.

LAB_TEST_KUBECTL names another one than the lab's. Only one before 1.34 would drop the path.
"""

import json
import os
import shutil
import ssl
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import pytest
from cryptography import x509
from gluster_sidecar.common.kube.access import Kubectl
from gluster_sidecar.common.kube.kubectl import RawRequests

from gluster_stack.connection import kubectl as stack
from gluster_stack.connection.target import Target
from lab.pki import Authority

pytestmark = pytest.mark.lab
PATHS = {"plain": "", "slash": "/", "rancher": "/k8s/clusters/c-1", "trailing": "/k8s/clusters/c-2/"}


class Echo(BaseHTTPRequestHandler):
    def do_GET(self):
        while self.headers["Transfer-Encoding"] and self.rfile.readline() not in (b"\r\n", b""):
            pass
        body = json.dumps({"items": [self.path, self.headers["Authorization"]]}).encode()
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    do_POST = do_GET


@pytest.fixture
def kubeconfig(programs, tmp_path, monkeypatch):
    program = os.environ.get("LAB_TEST_KUBECTL") or f"{programs.kube} kubectl"
    (tmp_path / "kubectl").write_text(f'#!/bin/sh\nexec {program} "$@"\n')
    (tmp_path / "kubectl").chmod(0o755)
    monkeypatch.setenv("PATH", str(tmp_path), prepend=":")
    Authority(tmp_path).serving("api", "api", [x509.DNSName("api.invalid")])
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(tmp_path / "api.crt", tmp_path / "api.key")
    with ThreadingHTTPServer(("127.0.0.1", 0), Echo) as server:
        server.socket = tls.wrap_socket(server.socket, server_side=True)
        root = f"https://127.0.0.1:{server.server_port}"
        trust = {"certificate-authority": "ca.crt", "tls-server-name": "api.invalid"}
        config = {
            "clusters": [
                {"name": name, "cluster": {"server": root + PATHS[name], **trust}} for name in PATHS
            ],
            "contexts": [{"name": name, "context": {"cluster": name, "user": "me"}} for name in PATHS],
            "users": [{"name": "me", "user": {"token": "mine"}}],
            "current-context": "rancher",
        }
        (tmp_path / "config").write_text(json.dumps(config))
        monkeypatch.setenv("KUBECONFIG", str(tmp_path / "config"))
        threading.Thread(target=server.serve_forever, args=(0.01,)).start()
        yield json.dumps(config).replace("ca.crt", str(tmp_path / "ca.crt"))
        server.shutdown()


@pytest.mark.parametrize("context", ["", "plain", "slash", "trailing"])
def test_commands_keep_the_path(kubeconfig, context):
    source = Kubectl("storage", (f"--context={context}",) if context else ())
    path = PATHS[context or "rancher"].rstrip("/") + "/api/v1/pods"
    assert source.get("/api/v1/pods", {"limit": "1"})["items"] == [f"{path}?limit=1", "Bearer mine"]
    assert source.post("/api/v1/pods", {})["items"][0] == path
    (line,) = source.watch("/api/v1/pods", {})
    assert json.loads(line)["items"][0] == f"{path}?watch=true"


def test_the_stack_keeps_the_path_of_the_providers_cluster(kubeconfig):
    kubectl = stack.Kubectl(shutil.which("kubectl"), Target("plain", "trailing", kubeconfig))
    assert kubectl.items("/api/v1/pods", {"limit": "1"})[0] == "/k8s/clusters/c-2/api/v1/pods?limit=1"


def test_no_request_relies_on_kubectl_to_add_the_path(kubeconfig):
    assert RawRequests().arguments("/api", (), lambda _: kubeconfig)[:2] == ("--raw", "/k8s/clusters/c-1/api")
