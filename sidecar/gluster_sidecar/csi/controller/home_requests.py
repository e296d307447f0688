"""Carries `claims.space.releases`' requests to the leader of the storage nodes: see `contract.homes`."""

from __future__ import annotations

import json
import time
from collections.abc import Mapping
from dataclasses import replace

from gluster_sidecar.codec import encode
from gluster_sidecar.common.kube import Object
from gluster_sidecar.common.kube.client import Api
from gluster_sidecar.common.kube.informer import Informer
from gluster_sidecar.common.kube.parse.client_pods import client_pod
from gluster_sidecar.contract import CLIENT, CONTROLLER, STATUS_NAME, StatusKey
from gluster_sidecar.contract.homes import BYTES_KEY, HOMES_NAME, REQUEST_KEY, Request

from .publisher import RENEW_SECONDS


class HomeRequests:
    """Methods raise ApiError."""

    def __init__(self, api: Api, namespace: str) -> None:
        core = f"/api/v1/namespaces/{namespace}"
        self._api, self._path = api, f"{core}/configmaps/{HOMES_NAME}"
        self._status = Informer(api, f"{core}/configmaps", {"fieldSelector": f"metadata.name={STATUS_NAME}"})
        self._pods = Informer(
            api, f"{core}/pods", {"labelSelector": f"name in ({CLIENT},{CONTROLLER})"}, keep=_pod
        )
        self._request: Request | None = None
        self._written_at = 0.0

    def leaving(self) -> frozenset[str] | None:
        """Returns the bricks that a shrink is about to drain; None if that is not known."""
        if (known := self._status.known()) is None:
            return None
        return frozenset(brick for item in known for brick in _data(item).get(StatusKey.LEAVING, "").split())

    def publish(self, request: Request, home_bytes: int) -> None:
        """A client pod of another image may start a client of the former release at any time."""
        images = {pod["image"] for pod in self._pods.known() or () if pod["image"]}
        request = replace(request, can_begin=request.can_begin and len(images) == 1)
        if request != self._request or time.monotonic() - self._written_at > RENEW_SECONDS:
            data = {REQUEST_KEY: json.dumps(encode(request)), BYTES_KEY: str(home_bytes)}
            self._api.merge(self._path, {"data": data})
            self._request, self._written_at = request, time.monotonic()


def _data(item: Object) -> Mapping[str, str]:
    return item.get("data") or {}


def _pod(item: Object) -> Object:
    pod = client_pod(item)
    return {"metadata": {"name": pod.name}, "image": "" if pod.has_ended else pod.image}
