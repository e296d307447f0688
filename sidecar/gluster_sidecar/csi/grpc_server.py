"""gRPC: methods that take and return messages, served on a Unix socket."""

from __future__ import annotations

import logging
from collections.abc import Callable, Mapping
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any, Final

import grpc

from gluster_sidecar.contract.refusal import Refusal
from gluster_sidecar.csi.call_limits import WORKERS
from gluster_sidecar.csi.proto import pluginregistration_pb2 as registration

log = logging.getLogger(__name__)

IDENTITY: Final = "csi.v1.Identity"
CONTROLLER: Final = "csi.v1.Controller"
NODE: Final = "csi.v1.Node"
REGISTRATION: Final = "pluginregistration.Registration"

Method = tuple[Any, Callable[[Any], Any]]
"""The request's class and its handler."""


def registration_services(
    name: str, endpoint: str, heard: Callable[[bool, str], None]
) -> dict[str, dict[str, Method]]:
    """Returns the service through which the kubelet reads the driver's name and endpoint, and then reports
    the result of the registration."""
    info = registration.PluginInfo(
        type="CSIPlugin", name=name, endpoint=endpoint, supported_versions=["1.0.0"]
    )

    def status(asked: registration.RegistrationStatus) -> registration.RegistrationStatusResponse:
        heard(asked.plugin_registered, asked.error)
        return registration.RegistrationStatusResponse()

    return {
        REGISTRATION: {
            "GetInfo": (registration.InfoRequest, lambda _: info),
            "NotifyRegistrationStatus": (registration.RegistrationStatus, status),
        }
    }


def server(path: Path, services: Mapping[str, Mapping[str, Method]], workers: int = WORKERS) -> grpc.Server:
    """Starts a server at `path`, which runs until `stop`. Raises OSError or RuntimeError on failure."""
    path.parent.mkdir(parents=True, exist_ok=True)
    path.unlink(missing_ok=True)  # left by a predecessor; the kubelet takes note of the new one
    made = grpc.server(ThreadPoolExecutor(max_workers=workers, thread_name_prefix=path.name))
    for service, methods in services.items():
        handlers = {name: _handler(name, *method) for name, method in methods.items()}
        made.add_generic_rpc_handlers((grpc.method_handlers_generic_handler(service, handlers),))
    if made.add_insecure_port(f"unix://{path}") == 0:
        raise RuntimeError(f"{path} cannot be served")
    made.start()
    return made


def _handler(name: str, kind: Any, method: Callable[[Any], Any]) -> Any:
    def answer(asked: Any, context: grpc.ServicerContext) -> Any:
        try:
            return method(asked)
        except Refusal as refusal:
            log.warning("%s is refused, %s: %s", name, refusal.code, refusal)
            context.abort(grpc.StatusCode[refusal.code], str(refusal))

    return grpc.unary_unary_rpc_method_handler(
        answer,
        request_deserializer=kind.FromString,
        response_serializer=lambda message: message.SerializeToString(),
    )
