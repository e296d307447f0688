"""Serves the calls of CSI and of the kubelet's plugin registration."""

from __future__ import annotations

import functools
import logging
import os
from collections.abc import Callable, Mapping, Sequence
from concurrent import futures
from pathlib import Path
from typing import Any

import grpc
from gluster_sidecar.csi.proto import csi_pb2, pluginregistration_pb2

from lab.errors import LabError
from lab.standins.pd_csi.errors import Refusal, invalid

log = logging.getLogger("pd-csi")

Call = Callable[[Any, Any, grpc.ServicerContext], Any]


def answered(call: Call) -> Call:
    """Logs the call and converts its exceptions to a gRPC status."""

    @functools.wraps(call)
    def wrapped(self: Any, request: Any, context: grpc.ServicerContext) -> Any:
        shown = " ".join(str(request).split())
        try:
            answer = call(self, request, context)
        except Refusal as refusal:
            log.warning("%s %s: %s", call.__name__, shown, refusal)
            context.abort(refusal.code, str(refusal))
        except (LabError, OSError) as error:
            log.error("%s %s: %s", call.__name__, shown, error)
            context.abort(grpc.StatusCode.INTERNAL, str(error))
        log.info("%s %s", call.__name__, shown)
        return answer

    return wrapped


def need(**fields: object) -> None:
    """Raises Refusal for the first field that is empty."""
    for name, value in fields.items():
        if not value:
            raise invalid(f"{name} is missing")


def _handler(servicer: object) -> grpc.GenericRpcHandler[Any, Any]:
    """Offers an object's methods as the service that has the name of its class."""
    name = type(servicer).__name__
    module = csi_pb2 if name in csi_pb2.DESCRIPTOR.services_by_name else pluginregistration_pb2
    service = module.DESCRIPTOR.services_by_name[name]
    handlers = {
        method.name: grpc.unary_unary_rpc_method_handler(
            getattr(servicer, method.name),
            request_deserializer=getattr(module, method.input_type.name).FromString,
            response_serializer=getattr(module, method.output_type.name).SerializeToString,
        )
        for method in service.methods
        if hasattr(servicer, method.name)
    }
    return grpc.method_handlers_generic_handler(service.full_name, handlers)


def serve(sockets: Mapping[Path, Sequence[object]]) -> None:
    """Serves the objects of each socket until the process ends."""
    logging.basicConfig(level=logging.INFO, format="%(asctime)s %(levelname)s %(message)s")
    servers = []
    for path, servicers in sockets.items():
        path.parent.mkdir(parents=True, exist_ok=True)
        path.unlink(missing_ok=True)
        server = grpc.server(futures.ThreadPoolExecutor(8))
        server.add_generic_rpc_handlers([_handler(servicer) for servicer in servicers])
        server.add_insecure_port(f"unix:{path}")
        server.start()
        servers.append(server)
    log.info("serves %s as %d", ", ".join(map(str, sockets)), os.getpid())
    for server in servers:
        server.wait_for_termination()
