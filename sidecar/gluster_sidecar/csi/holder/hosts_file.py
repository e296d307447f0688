"""Keeps the members' addresses in this pod's hosts file, and selects the servers for the volume file.

Cluster DNS resolves the bricks' names too, but a client must keep working when DNS is slow or down, and must
find a member that moved. So the holder watches the API for addresses, as the sidecars do. If the API is down
too, it keeps the last known addresses.
"""

from __future__ import annotations

import logging
import random
import socket
import threading
from collections.abc import Callable, Iterable, Mapping, Sequence
from concurrent.futures import Future, ThreadPoolExecutor, wait
from pathlib import Path
from typing import Final

from gluster_sidecar.common.kube import Object
from gluster_sidecar.common.kube.client import Api
from gluster_sidecar.common.kube.informer import Informer
from gluster_sidecar.common.kube.parse import pod
from gluster_sidecar.common.system import hosts
from gluster_sidecar.contract import ENCRYPTION_ANNOTATION, GLUSTERD_PORT, NODE_LABEL, Stage
from gluster_sidecar.contract.settings import Settings
from gluster_sidecar.errors import ApiError

log = logging.getLogger(__name__)

PROBE_SECONDS: Final = 2.0
_RESOLVE_SECONDS: Final = 1.0
"""The resolver has no timeout, so a lookup is abandoned after this extra time."""
MOST_NAMED: Final = 8
"""The maximum number of servers given to a client. Each dead server that it tries costs 3 s or more."""
MOST_ASKED: Final = 16
"""The maximum number of servers probed, in parallel, when a client starts."""
_BEGIN: Final = "# gluster-client: members with a running brick"
_END: Final = "# gluster-client: end"

Objects = Callable[[], list[Object]]
"""Returns the objects. Raises ApiError while they are not known."""


def service_name(settings: Settings) -> str:
    return f"{settings.cluster_name}.{settings.namespace}.svc.{settings.cluster_domain}"


def addresses(pods: Sequence[Object]) -> dict[int, str | None]:
    """Returns the address of each storage node, if it has one. Of two pods with one, the newer wins."""
    parsed = [seen for item in pods if (seen := pod(item)) is not None]
    numbers = ((item["metadata"].get("labels") or {}).get(NODE_LABEL, "") for item in pods)
    live = {p.node: p.address for p in sorted(parsed, key=lambda p: (bool(p.address), p.created))}
    return dict.fromkeys(map(int, filter(str.isdecimal, numbers))) | live


def serving(slices: Iterable[Object]) -> list[str]:
    """Addresses behind the clients' Service."""
    return sorted(
        {
            address
            for item in slices
            for endpoint in item.get("endpoints") or ()
            if (endpoint.get("conditions") or {}).get("ready", True)
            for address in endpoint["addresses"]
        }
    )


def stage(slices: Iterable[Object]) -> Stage | None:
    """Returns the encryption stage that the EndpointSlices announce to clients."""
    found = ((item["metadata"].get("annotations") or {}).get(ENCRYPTION_ANNOTATION) for item in slices)
    return next((Stage(word) for word in found if word in set(Stage)), None)


def with_service(text: str, name: str, behind: Sequence[str]) -> str:
    """Returns the hosts file with `name` mapped to the first few addresses, or removed if there are none."""
    kept = [
        line for line in text.splitlines() if line not in (_BEGIN, _END) and not line.endswith(f"\t{name}")
    ]
    block = [_BEGIN, *(f"{address}\t{name}" for address in behind[:MOST_ASKED]), _END] if behind else []
    return "\n".join([*kept, *block]) + "\n"


class Names:
    """Thread-safe."""

    def __init__(
        self,
        settings: Settings,
        pods: Objects,
        slices: Objects,
        file: Path = hosts.FILE,
        answers: Callable[[str], bool] | None = None,
        lot: random.Random | None = None,
    ) -> None:
        self._settings, self._pods, self._slices, self._file = settings, pods, slices, file
        self._answers, self._lot = answers or _answers, lot or random.Random()
        self._pool = ThreadPoolExecutor(max_workers=2 * MOST_ASKED, thread_name_prefix="probe")
        self._asked: dict[str, Future[bool]] = {}
        self._lock = threading.Lock()
        self._nodes: Mapping[int, str | None] = {}
        self._behind: Sequence[str] = ()
        self._stage: Stage | None = None

    def refresh(self) -> None:
        """Updates the hosts file. Keeps the last known values for anything that is unknown now."""
        with self._lock:
            self._nodes = addresses(_known(self._pods)) or self._nodes
            slices = _known(self._slices)
            self._behind = serving(slices) or self._behind
            # An EndpointSlice without members is new, and the leader has yet to fill it.
            self._stage = stage(slices) if serving(slices) else self._stage
            text = self._file.read_text()
            new = hosts.merged(text, {self._settings.host(n): address for n, address in self._nodes.items()})
            new = with_service(new, service_name(self._settings), self._behind)
            if new != text:
                hosts.overwrite(self._file, new)
                log.info("members: %s; serving: %s", dict(self._nodes), list(self._behind))

    @property
    def stage(self) -> Stage | None:
        """The last known encryption stage for connections to the members."""
        return self._stage

    def members(self) -> dict[int, str]:
        """Returns the last known address of each storage node that has one."""
        with self._lock:
            return {node: address for node, address in self._nodes.items() if address}

    def servers(self) -> list[str]:
        """Returns the clients' Service and some serving members, the reachable ones first. The members are
        random, so that the clients of a large cluster do not all depend on the same few.

        Without this order, a client that tries a powered-off node first waits two minutes for the TCP
        timeout. A member that is not serving may not know the volume yet, which would make the client exit.
        """
        with self._lock:
            serving = [node for node, address in self._nodes.items() if address in self._behind]
            nodes = serving or sorted(node for node, address in self._nodes.items() if address) or [1, 2]
        service = service_name(self._settings)
        drawn = (
            self._lot.sample(nodes, min(len(nodes), MOST_ASKED - 1)) if serving else nodes[: MOST_ASKED - 1]
        )
        members = [self._settings.host(node) for node in drawn]
        alive = self._alive([service, *members])
        best = sorted(members, key=lambda name: name not in alive)[: MOST_NAMED - 1]
        names = [*best, service] if serving else [service, *best]
        return sorted(names, key=lambda name: name not in alive)

    def _alive(self, names: Sequence[str]) -> set[str]:
        """Returns the servers that respond in time. Reuses probes still pending from an earlier start."""
        with self._lock:
            self._asked = {name: one for name, one in self._asked.items() if not one.done()}
            for name in names:
                if name not in self._asked:
                    self._asked[name] = self._pool.submit(self._answers, name)
            asked = {name: self._asked[name] for name in names}
        wait(asked.values(), PROBE_SECONDS + _RESOLVE_SECONDS)
        for one in asked.values():
            one.cancel()  # if it is still queued
        return {name for name, one in asked.items() if one.done() and not one.cancelled() and one.result()}


def watch_members(settings: Settings, api: Api, changed: threading.Event) -> tuple[Names, Informer, Informer]:
    """Returns the `Names`, and the informers of the nodes' pods and of the clients' EndpointSlice."""
    pods = Informer(
        api,
        f"/api/v1/namespaces/{settings.namespace}/pods",
        {"labelSelector": f"{settings.pod_selector},{NODE_LABEL}"},
        changed.set,
    )
    slices = Informer(
        api,
        f"/apis/discovery.k8s.io/v1/namespaces/{settings.namespace}/endpointslices",
        {"labelSelector": f"kubernetes.io/service-name={settings.cluster_name}"},
        changed.set,
    )
    for informer in (pods, slices):
        informer.start()
    return Names(settings, pods.objects, slices.objects), pods, slices


def _known(objects: Objects) -> list[Object]:
    try:
        return objects()
    except ApiError as error:
        log.warning("keeping the last known addresses of the storage nodes: %s", error)
        return []


def _answers(name: str) -> bool:
    try:
        socket.create_connection((name, GLUSTERD_PORT), timeout=PROBE_SECONDS).close()
    except OSError:
        return False
    return True
