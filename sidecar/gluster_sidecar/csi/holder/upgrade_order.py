"""When a new client pod takes over: after the nodes, and a few Kubernetes nodes at a time.

The new pods start on all Kubernetes nodes that have room. Kubernetes deletes an old one when its successor is
ready.
"""

from __future__ import annotations

import logging
import time
from collections.abc import Callable, Iterable
from typing import Final

from gluster_sidecar.common.kube import Object, parse
from gluster_sidecar.common.kube.client import Api
from gluster_sidecar.common.kube.event_recorder import Event, EventRecorder
from gluster_sidecar.common.kube.informer import Informer
from gluster_sidecar.common.kube.parse.client_pods import ClientPod, client_pod, successors
from gluster_sidecar.contract import CLIENT, CLIENT_WAITS_REASON, SIDECAR_CONTAINER
from gluster_sidecar.contract.replacements import HAND_OVER_LEASES

from .turns import Turns

log = logging.getLogger(__name__)

AT_ONCE: Final = len(HAND_OVER_LEASES)
TURN_SECONDS: Final = 60
"""After each such time as many more may ask for a turn, so that stuck nodes hold up no others for good."""
REPEAT_SECONDS: Final = 1800
"""`status` needs the Event, and Kubernetes keeps one for an hour."""


def all_nodes_run(image: str, node_pods: Iterable[Object]) -> bool:
    for item in node_pods:
        images = {container["name"]: container["image"] for container in item["spec"]["containers"]}
        node = parse.pod(item)
        if node and (images.get(SIDECAR_CONTAINER) != image or not node.ready or node.terminating):
            return False
    return True


def is_next(name: str, pods: Iterable[ClientPod], waited_seconds: float) -> bool:
    """Whether the pod may ask for a turn. If all did, they would flood the API server."""
    waiting = [pod.name for pod in successors(pods) if not pod.obstacle]
    return name in waiting[: AT_ONCE * (1 + int(waited_seconds // TURN_SECONDS))]


def is_being_replaced(own: ClientPod, pods: Iterable[ClientPod]) -> bool:
    """A pod that is stopped without being deleted ends with its node, where no successor will start."""
    staying = (pod for pod in pods if not pod.is_terminating and not pod.has_ended)
    return own.is_terminating and any(pod.node_name == own.node_name for pod in staying)


class Surroundings:
    """What a holder knows of other pods. Without Kubernetes, it takes over once, and at once."""

    def __init__(self) -> None:
        self._has_held = False
        self._reported = ("", 0.0)

    def has_turn(self) -> bool:
        return not self._has_held

    def end_turn(self) -> None:
        """Follows each attempt to take over."""

    def has_taken_over(self) -> None:
        self._has_held = True

    def expects_successor(self) -> bool:
        return False

    def report(self, obstacle: str) -> None:
        if obstacle != self._reported[0] or time.monotonic() > self._reported[1] + REPEAT_SECONDS:
            self._reported = obstacle, time.monotonic()
            self._announce(obstacle)

    def _announce(self, obstacle: str) -> None:
        log.warning("%s", obstacle)


class InCluster(Surroundings):
    """Watches the client pods only while its node has two, because there is one for every node."""

    def __init__(
        self,
        api: Api,
        namespace: str,
        name: str,
        node_pods: Callable[[], list[Object] | None],
        events: EventRecorder,
    ) -> None:
        super().__init__()
        self._api, self._namespace, self._name = api, namespace, name
        self._node_pods, self._events = node_pods, events
        self._turns = Turns(api, namespace, name)
        self._informer = self._new_informer()
        self._nodes_busy_at = time.monotonic()

    def _new_informer(self) -> Informer:
        path, query = f"/api/v1/namespaces/{self._namespace}/pods", {"labelSelector": f"name={CLIENT}"}
        return Informer(self._api, path, query, keep=lambda item: {"pod": client_pod(item)})

    def _pods(self) -> list[ClientPod]:
        return [item["pod"] for item in self._informer.known() or () if not item["pod"].has_ended]

    def _own(self) -> ClientPod | None:
        return next((pod for pod in self._pods() if pod.name == self._name), None)

    def _nodes_are_upgraded(self) -> bool:
        own, node_pods = self._own(), self._node_pods()
        return own is not None and node_pods is not None and all_nodes_run(own.image, node_pods)

    def has_turn(self) -> bool:
        if not self._nodes_are_upgraded():
            self._nodes_busy_at = time.monotonic()
            return False
        waited = time.monotonic() - self._nodes_busy_at
        return is_next(self._name, self._pods(), waited) and self._turns.begin()

    def end_turn(self) -> None:
        self._turns.end()

    def has_taken_over(self) -> None:
        self._informer.stop()
        self._informer = self._new_informer()

    def expects_successor(self) -> bool:
        own = self._own()
        return own is not None and is_being_replaced(own, self._pods())

    def _announce(self, obstacle: str) -> None:
        super()._announce(obstacle)
        about = ("Pod", self._namespace, self._name, own.uid if (own := self._own()) else "")
        self._events.put(Event(*about, CLIENT_WAITS_REASON, obstacle, warning=True))
