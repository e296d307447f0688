"""The leader publishes the members for clients. tests/engine/test_access.py does so on a real API server."""

from __future__ import annotations

from typing import Any

from gluster_sidecar.contract.settings import Settings
from gluster_sidecar.controller.publish.writer import Writer
from gluster_sidecar.errors import ApiError
from gluster_sidecar.kube import Object
from gluster_sidecar.kube.client import Api

from tests.sidecar.planner.test_failures import formed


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


def test_refused_endpoints_do_not_fail_the_leaders_cycle() -> None:
    api = OlderStack()
    Writer(Settings(), api).write_endpoints(formed(1, 2).cluster(1))
    assert [len(body["endpoints"]) for body in api.written] == [2]
