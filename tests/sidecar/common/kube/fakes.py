"""Stand-ins for the API server and its objects."""

from __future__ import annotations

import copy
from collections.abc import Mapping
from typing import Any

from gluster_sidecar.common.kube import Object
from gluster_sidecar.common.kube.client import Api
from gluster_sidecar.contract import KIND_LABEL, Kind
from gluster_sidecar.errors import ApiError, Conflict


class NoObjects:
    def get(self, path: str) -> dict[str, Any]:
        raise ApiError("not found", 404)


class OlderStack(Api):
    """Grants the EndpointSlice, but not the Endpoints."""

    def __init__(self) -> None:
        self.written: list[Object] = []

    def get(self, path: str, query: Any = None) -> Object:
        if "/endpoints/" in path:
            raise ApiError("forbidden", 403)
        return {"metadata": {}}

    def merge(self, path: str, body: Any) -> Object:
        self.written.append(body)
        return {}


class OneLease:
    """An API server that keeps one object and its resourceVersion."""

    def __init__(self, stored: dict[str, Any] | None = None) -> None:
        self.stored = stored
        self.version = 0
        self.asked = 0

    def get(self, path: str) -> dict[str, Any]:
        self.asked += 1
        if self.stored is None:
            raise ApiError("not found", 404)
        return copy.deepcopy(self.stored)

    def create(self, path: str, body: dict[str, Any]) -> dict[str, Any]:
        if self.stored is not None:
            raise Conflict("exists", 409)
        return self._keep(body)

    def replace(self, path: str, body: dict[str, Any]) -> dict[str, Any]:
        if body["metadata"]["resourceVersion"] != str(self.version):
            raise Conflict("changed", 409)
        return self._keep(body)

    def _keep(self, body: dict[str, Any]) -> dict[str, Any]:
        self.version += 1
        self.stored = copy.deepcopy(body)
        self.stored["metadata"]["resourceVersion"] = str(self.version)
        return copy.deepcopy(self.stored)


def config_map(name: str, data: Mapping[str, str], kind: Kind = Kind.MEMBER) -> Object:
    meta = {"name": name, "labels": {KIND_LABEL: str(kind)}, "resourceVersion": "7"}
    return {"metadata": meta, "data": dict(data)}
