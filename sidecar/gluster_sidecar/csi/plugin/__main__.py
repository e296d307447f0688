"""`python3 -m gluster_sidecar.csi.plugin`: the CSI endpoint for this node's kubelet.

It makes and serves no mounts, so it can exit at any time without affecting any pod's I/O.
"""

from __future__ import annotations

import logging
import os
import sys
import threading
from functools import partial
from pathlib import Path
from typing import Any, Final

from gluster_sidecar.common.firewall.exposure import keep_knocking
from gluster_sidecar.common.formats.traffic import PATH
from gluster_sidecar.common.kube.client import Api
from gluster_sidecar.common.system import logs, signals
from gluster_sidecar.common.system.http_server import serve_text
from gluster_sidecar.common.system.threads import keep_on
from gluster_sidecar.contract import (
    KNOCK_AT,
    NODE_NAME_VARIABLE,
    PLUGIN_HEALTH_PORT,
    driver_folder,
    driver_name,
    registration_socket,
)
from gluster_sidecar.contract.refusal import Refusal
from gluster_sidecar.contract.settings import Settings
from gluster_sidecar.csi import grpc_server, leftovers, rpc
from gluster_sidecar.csi.leftovers import CSI_SOCKET, KEEPER_SOCKET
from gluster_sidecar.csi.messages import Identity
from gluster_sidecar.errors import ApiError, SettingsError

from . import traffic
from .attacher import Attacher
from .keeper import Keeper
from .node_server import Node

log = logging.getLogger("gluster_sidecar.csi.plugin")

STOP_SECONDS: Final = 5


def main() -> int:
    logs.configure()
    stop = threading.Event()
    signals.on_stop(stop.set)
    try:
        settings = Settings.from_env(os.environ)
        node_name = os.environ.get(NODE_NAME_VARIABLE, "")
        if not node_name:
            raise SettingsError([f"{NODE_NAME_VARIABLE} is not set: the pod's manifest must name its node"])
        api = Api.in_cluster(os.environ)
    except ApiError as error:
        print(f"csi plugin: {error}", file=sys.stderr)
        return 2
    except SettingsError as error:
        for problem in error.problems:
            print(f"csi plugin: {problem}", file=sys.stderr)
        return 2
    for service in (word.removeprefix(KNOCK_AT) for word in sys.argv if word.startswith(KNOCK_AT)):
        keep_on("knocks", partial(keep_knocking, service, node_name), stop)
    return run(settings, api, node_name, stop)


def run(settings: Settings, api: Api, node_name: str, stop: threading.Event) -> int:
    """Serves until `stop`; exit code 1 if the kubelet refused the driver."""
    kubelet, name = settings.kubelet_folder, driver_name(settings.namespace)
    folder = Path(driver_folder(settings.namespace, kubelet))
    refused: list[str] = []

    def ask(method: str, **words: Any) -> Any:
        return rpc.call(folder / rpc.SOCKET, method, **words)

    def on_registration(registered: bool, error: str) -> None:
        if registered:
            log.info("the kubelet has registered %s", name)
        else:
            refused.append(error)
            stop.set()

    attacher = Attacher(api, settings.namespace, node_name, folder / leftovers.RECORD, partial(ask, rpc.PING))
    keep_on("attachments", attacher.run, stop)
    node = Node(node_name, settings.volume_name, ask, attacher)
    services = {
        grpc_server.IDENTITY: Identity(name, node.is_ready).methods(),
        grpc_server.NODE: node.methods(),
    }
    socket = folder / CSI_SOCKET
    servers = [grpc_server.server(socket, services)]
    keeper = Keeper(folder / rpc.SOCKET)
    rpc.Server(folder / KEEPER_SOCKET, keeper.methods()).started()
    keep_on("keeper", keeper.run, stop)
    health = serve_text(PLUGIN_HEALTH_PORT, partial(_answer, folder / rpc.SOCKET), look_seconds=0.5)
    registration = grpc_server.registration_services(name, str(socket), on_registration)
    announced = Path(registration_socket(settings.namespace, kubelet))
    servers.append(grpc_server.server(announced, registration))
    log.info("driver %s on %s", name, node_name)
    stop.wait()
    for server in servers:
        server.stop(STOP_SECONDS).wait()
    health.shutdown()
    leftovers.after_plugin(folder, announced)
    if refused:
        print(f"csi plugin: the kubelet refuses {name}: {refused[0]}", file=sys.stderr)
    attacher.sweep()  # the node may stay off
    return 1 if refused else 0


def _answer(holder: Path, path: str) -> tuple[int, str]:
    """/healthz: this process runs; /readyz: the holder on this node answers, too."""
    if path == PATH:
        return traffic.answer(holder)
    if path == "/readyz":
        try:
            rpc.call(holder, rpc.PING)
        except Refusal as refusal:
            return 503, f"{refusal}\n"
    elif path != "/healthz":
        return 404, "known: /healthz /readyz /traffic\n"
    return 200, "ok\n"


if __name__ == "__main__":
    sys.exit(main())
