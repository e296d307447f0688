"""Finds the storage nodes in this Kubernetes node's zone, from which its clients prefer to read.

A client gets the list when its process starts. The list is no part of its key, so a change neither restarts
nor adds a client. An old or incomplete list only makes more reads cross zones.
"""

from __future__ import annotations

import logging
import threading
from collections.abc import Callable, Sequence
from typing import Final

from gluster_sidecar.common.kube import Object, parse
from gluster_sidecar.common.kube.client import Api
from gluster_sidecar.contract import ZONE_LABEL
from gluster_sidecar.errors import ApiError

log = logging.getLogger(__name__)

WAIT_SECONDS: Final = 1.0
"""How long a client's start waits for Kubernetes."""
_READ_POLICIES: Final = (".near-hosts=", ".read-hash-mode=", ".read-subvolume", ".choose-local=")

NearHosts = Callable[[], Sequence[str]]


def near_arguments(arguments: Sequence[str], near_hosts: NearHosts) -> list[str]:
    """Returns what to add to a client's arguments. Nothing if they choose a copy, as the controller's do."""
    if any(policy in argument for argument in arguments for policy in _READ_POLICIES):
        return []
    hosts = ",".join(near_hosts())
    return [f"--xlator-option=*-replicate-*.near-hosts={hosts}"] if hosts else []


class Zones:
    """Thread-safe. Gets single Nodes when a client starts, so a node without clients asks nothing."""

    def __init__(
        self, api: Api, node_name: str, node_pods: Callable[[], list[Object]], host: Callable[[int], str]
    ) -> None:
        """`node_name` is empty if the stack has one zone. `node_pods` may raise ApiError."""
        self._api, self._node_name, self._node_pods, self._host = api, node_name, node_pods, host
        self._lock = threading.Lock()
        self._lookup: threading.Thread | None = None
        self._pod_zones: dict[str, str] = {}
        """By the pod's UID, because a node's name may return in another zone."""
        self._is_near: dict[int, bool] = {}

    def near_hosts(self) -> list[str]:
        """Returns the hosts as last known, or none if there are no others to prefer them to."""
        if not self._node_name:
            return []
        with self._lock:
            if self._lookup is None or not self._lookup.is_alive():
                self._lookup = threading.Thread(target=self._look_up, name="zones", daemon=True)
                self._lookup.start()
        self._lookup.join(WAIT_SECONDS)
        is_near = self._is_near.copy()
        return (
            [] if all(is_near.values()) else [self._host(node) for node in sorted(is_near) if is_near[node]]
        )

    def _look_up(self) -> None:
        try:
            if own_zone := self._zone_of(self._node_name):
                self._compare_with(own_zone)
            else:
                self._is_near = {}
        except ApiError as error:
            log.warning("the zones stay as they were known last: %s", error)

    def _compare_with(self, own_zone: str) -> None:
        """A node that waits for a Kubernetes node keeps its zone, as its disk does. Of two pods the newer
        wins."""
        placed = [
            (pod, node_name)
            for item in self._node_pods()
            if (pod := parse.pod(item)) and (node_name := item["spec"].get("nodeName"))
        ]
        self._pod_zones = {pod.uid: self._pod_zones.get(pod.uid, "") for pod, _ in placed}
        for pod, node_name in sorted(placed, key=lambda pair: pair[0].created):
            self._pod_zones[pod.uid] = self._pod_zones[pod.uid] or self._zone_of(node_name)
            self._is_near[pod.node] = self._pod_zones[pod.uid] == own_zone

    def _zone_of(self, node_name: str) -> str:
        try:
            # With this version the API server answers from its cache.
            node = self._api.get(f"/api/v1/nodes/{node_name}", {"resourceVersion": "0"})
        except ApiError as error:
            if error.status == 404:
                return ""
            raise
        return str((node["metadata"].get("labels") or {}).get(ZONE_LABEL, ""))
