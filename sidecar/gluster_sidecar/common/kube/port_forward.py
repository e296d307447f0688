"""Forwards a local port to a pod of a Deployment, from a workstation."""

from __future__ import annotations

import select
import socket
import socketserver
import sys
from collections.abc import Iterator
from contextlib import closing, contextmanager, suppress
from typing import Any

from kubernetes.stream.ws_client import PortForward

from gluster_sidecar.contract.pods import is_ready
from gluster_sidecar.errors import ApiError

from .connection import Connection
from .pod_exec import V4


def forward(
    connection: Connection, namespace: str, deployment: str, port: int, to: int, seconds: float
) -> Iterator[int]:
    """Yields the local port, and then serves for ever. Each connection goes to a pod that is ready then.
    Raises ApiError if the first attempt fails, and OSError if the port is taken."""
    pods = f"/api/v1/namespaces/{namespace}/pods"
    path = f"/apis/apps/v1/namespaces/{namespace}/deployments/{deployment}"
    labels = connection.request("GET", path, {}, seconds)["spec"]["selector"]["matchLabels"]
    query = {"labelSelector": ",".join(f"{key}={value}" for key, value in labels.items())}

    @contextmanager
    def tunnel() -> Iterator[socket.socket]:
        for pod in connection.request("GET", pods, query, seconds)["items"]:
            if is_ready(pod) and "deletionTimestamp" not in pod["metadata"]:
                address = f"{pods}/{pod['metadata']['name']}/portforward?ports={to}"
                ports: Any = PortForward(connection.websocket(address, [V4], seconds), [to])
                with closing(ports):
                    yield ports.socket(to)
                return
        raise ApiError(f"Deployment {deployment} has no pod that is ready")

    class Handler(socketserver.BaseRequestHandler):
        def handle(self) -> None:
            try:
                with tunnel() as remote, suppress(OSError):
                    _relay(self.request, remote)
            except ApiError as error:
                print(error, file=sys.stderr)

    with tunnel():
        pass
    with _Server(("127.0.0.1", port), Handler) as server:
        yield server.server_address[1]
        server.serve_forever()


class _Server(socketserver.ThreadingTCPServer):
    allow_reuse_address = daemon_threads = True


def _relay(local: socket.socket, remote: socket.socket) -> None:
    while True:
        for source in select.select([local, remote], [], [])[0]:
            if not (data := source.recv(65536)):
                return
            (remote if source is local else local).sendall(data)
