"""Reads all that `status` needs, once or at each change."""

from __future__ import annotations

import json
import threading
import time
from base64 import b64decode
from collections.abc import Callable, Generator, Iterable
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from dataclasses import dataclass, replace
from datetime import UTC, datetime, timedelta
from http import HTTPStatus
from itertools import islice
from typing import Final

from gluster_sidecar.codec import decode
from gluster_sidecar.common.formats.traffic import Report as TrafficReport
from gluster_sidecar.common.kube import Object
from gluster_sidecar.common.kube.access import Source, Unavailable
from gluster_sidecar.common.kube.parse.claims import Claim, claims, marks, with_homes
from gluster_sidecar.contract import (
    CLAIMS_NAME,
    FIELD_MANAGER,
    KIND_LABEL,
    LEASE_NAME,
    NODE_LABEL,
    OBSERVED_NAME,
    TRAFFIC_NAME,
    Kind,
    ObservedKey,
)
from gluster_sidecar.contract.claims import Report
from gluster_sidecar.contract.settings import Settings
from gluster_sidecar.errors import MALFORMED_OBJECT_ERRORS, SidecarError
from gluster_sidecar.storage_node.report.observed import Observation, unpack

from .backup import with_affected_claims
from .claims import parse_report, provisioned
from .client_upgrades import outdated_clients
from .clients import by_node, promised_to
from .objects import Objects
from .outage import down_sets, with_stopped_claims
from .phrases import parse_time
from .traffic import busiest, parse_traffic
from .users import User, users, with_affected
from .view import Clients, Promised, Provisioned, View
from .waiting_claims import waiting

RENEWED: Final = timedelta(seconds=20)
"""The leader renews its lease every five seconds. If a renewal is this far in the past or the future, the
local clock may be wrong, so the lease is read again after `RENEWAL_SECONDS`."""
RENEWAL_SECONDS: Final = 6.0
SETTLE_SECONDS: Final = 2.0
"""The delay after a change. Changes come in bursts, and each read costs several requests."""
REST: Final = 4
"""The pause between reads as a multiple of the last read's duration, up to `MOST_REST_SECONDS`. With a
thousand nodes, a read takes seconds and changes never stop."""
MOST_REST_SECONDS: Final = 10.0
RETRY_SECONDS: Final = 10.0
"""The delay before a watch that ended is reopened."""
REFRESH_SECONDS: Final = 30.0
"""The refresh interval without changes. The output shows ages, and an expiring lease triggers no watch."""
CLIENTS_AGE: Final = timedelta(minutes=1)
MOST_WAITING: Final = 10
"""The Events of each waiting pod cost a request."""
MOST_NAMESPACES: Final = 32
"""Each namespace with a claim costs a request, so `status` reads only so many, once in `CLIENTS_AGE`."""


def _local_now() -> datetime:
    return datetime.now(UTC)  # noqa: TID251


@dataclass(slots=True)
class Reader:
    source: Source
    clock: Callable[[], datetime] = _local_now
    sleep: Callable[[float], None] = time.sleep
    settle: float = SETTLE_SECONDS
    """The minimum number of seconds between a change and the next read."""
    _ahead: timedelta = timedelta()
    """How far the local clock is ahead of the leader's."""
    _dead: datetime | None = None
    """The last renewal time of a lease that proved to be abandoned."""
    _clients: tuple[datetime, Clients, Promised | None, Provisioned | None] | None = None

    def read(self) -> Objects:
        """Reads the cluster's objects, and records failures in `Objects.missing`."""
        space = self.source.namespace
        core = f"/api/v1/namespaces/{space}"
        wanted = {
            "maps": (f"{core}/configmaps", {"labelSelector": KIND_LABEL}),
            "pods": (f"{core}/pods", {"labelSelector": NODE_LABEL}),
            "events": (f"{core}/events", {"fieldSelector": f"source={FIELD_MANAGER}"}),
            "kube_nodes": ("/api/v1/nodes", {}),
            "lease": (self._lease, {}),
        }
        found, missing, absent = dict[str, Object](), dict[str, str](), set[str]()

        def read(name: str) -> None:
            try:
                found[name] = self.source.get(*wanted[name])
            except SidecarError as error:
                missing[name] = f"{name}: {error}"
                if isinstance(error, Unavailable) and error.status == HTTPStatus.NOT_FOUND:
                    absent.add(name)

        with ThreadPoolExecutor(len(wanted)) as pool:
            list(pool.map(read, wanted))
        maps, pods, events, kube_nodes = (_items(found.get(name)) for name in list(wanted)[:4])
        return Objects(
            at=self._now(found.get("lease")),
            namespace=space,
            maps=maps,
            pods=pods,
            lease=found.get("lease"),
            kube_nodes=kube_nodes,
            events=events,
            pod_events=self._pod_events(pods),
            missing=dict(sorted(missing.items())),
            absent=tuple(sorted(absent)),
            elsewhere=() if maps or "maps" in missing else self.elsewhere(),
        )

    def _pod_events(self, pods: Iterable[Object]) -> dict[str, tuple[Object, ...]]:
        """Reads `Objects.pod_events`. The status stands without them."""
        path, found = f"/api/v1/namespaces/{self.source.namespace}/events", dict[str, tuple[Object, ...]]()
        with suppress(SidecarError, *MALFORMED_OBJECT_ERRORS):
            waiting = (
                pod for pod in pods if pod["status"]["phase"] == "Pending" and "nodeName" in pod["spec"]
            )
            for metadata in (pod["metadata"] for pod in islice(waiting, MOST_WAITING)):
                query = {"fieldSelector": f"involvedObject.uid={metadata['uid']}"}
                found[metadata["name"]] = _items(self.source.get(path, query))
        return found

    def observed(self) -> tuple[tuple[Observation, ...], Settings]:
        """Returns the leader's recent observations, oldest first, and its settings. Raises Unavailable."""
        path = f"/api/v1/namespaces/{self.source.namespace}/configmaps/{OBSERVED_NAME}"
        return observations(self.source.get(path, {}))

    def users(self, most: int | None = None) -> tuple[tuple[Claim, ...], tuple[User, ...], dict[str, str]]:
        """Returns the volume's claims, the pods that use them, and a reason for each namespace whose pods are
        unknown. Reads the pods of up to `most` namespaces. Raises Unavailable."""
        volumes = _items(self.source.get("/api/v1/persistentvolumes", {}))
        known = claims(volumes, self.source.namespace)
        spaces = sorted({claim.namespace for claim in known})
        pods, hidden = dict[str, tuple[Object, ...]](), dict[str, str]()

        def read(space: str) -> None:
            try:
                pods[space] = _items(self.source.get(f"/api/v1/namespaces/{space}/pods", {}))
            except SidecarError as error:
                hidden[space] = str(error)

        with ThreadPoolExecutor(8) as pool:
            list(pool.map(read, spaces[:most]))
        skipped = "`kubectl gluster who` reads all namespaces"
        return known, users(pods, known), {s: hidden.get(s, skipped) for s in spaces if s not in pods}

    def with_homes(self, known: Iterable[Claim]) -> tuple[Claim, ...]:
        """Without the controller's report, all count as spread."""
        with suppress(SidecarError, *MALFORMED_OBJECT_ERRORS):
            return with_homes(known, self.report())
        return tuple(known)

    def marks(self) -> dict[str, str]:
        """Returns the marks of all PVCs that have one, by their titles. Raises SidecarError."""
        return marks(_items(self.source.get("/api/v1/persistentvolumeclaims", {})))

    def report(self) -> Report | None:
        """Returns the controller's report; None if the stack provisions no claims. Raises SidecarError."""
        path = f"/api/v1/namespaces/{self.source.namespace}/configmaps"
        found = _items(self.source.get(path, {"fieldSelector": f"metadata.name={CLAIMS_NAME}"}))
        return next((parse_report(item) for item in found if item["metadata"]["name"] == CLAIMS_NAME), None)

    def provisioned(self) -> tuple[Report | None, Provisioned | None]:
        """Returns the report, and its summary or why there is none."""
        try:
            if (report := self.report()) is None:
                return None, None
            sums = provisioned(report, self.clock() - self._ahead)
        except (SidecarError, *MALFORMED_OBJECT_ERRORS) as error:
            report, sums = None, Provisioned(unknown=str(error))
        with suppress(SidecarError):  # `claims` says why PVCs cannot be listed
            pvcs = _items(self.source.get("/api/v1/persistentvolumeclaims", {}))
            sums = replace(
                sums, waiting=(*waiting(pvcs, self.source.namespace, None if sums.unknown else report),)
            )
        return report, sums

    def traffic(self) -> TrafficReport | None:
        """Returns the current traffic; None if the stack counts none. Raises SidecarError."""
        path = f"/api/v1/namespaces/{self.source.namespace}/configmaps"
        for item in _items(self.source.get(path, {"fieldSelector": f"metadata.name={TRAFFIC_NAME}"})):
            if item["metadata"]["name"] == TRAFFIC_NAME:
                return parse_traffic(item, self.clock() - self._ahead)
        return None

    def follow_leaders_clock(self) -> None:
        """Corrects the ages of reports for a wrong local clock, as `read` does."""
        with suppress(SidecarError):
            self._now(self.source.get(self._lease, {}))

    def with_clients(self, view: View) -> View:
        """Adds clients and claims. Does nothing without a volume, because Kubernetes may be unreachable."""
        with suppress(SidecarError):
            if view.lost:
                view = with_affected_claims(view, self.with_homes(self.users(0)[0]))
            elif down_sets(view):
                view = with_stopped_claims(view, self.with_homes(self.users(0)[0]))
            if view.affected_paths and not view.lost:
                view = with_affected(view, self.users(0)[0])
        if view.volume is None:
            return view
        if self._clients is None or abs(self.clock() - self._clients[0]) >= CLIENTS_AGE:
            try:
                known, using, hidden = self.users(MOST_NAMESPACES)
                found, promised = by_node(using, hidden), promised_to(known)
                found = replace(found, outdated=outdated_clients(self.source))
            except SidecarError as error:
                found, promised = Clients(unknown=str(error)), None
            self._clients = self.clock(), found, promised, self.provisioned()[1]
        with suppress(SidecarError, *MALFORMED_OBJECT_ERRORS):  # `top` says why
            if self._clients[3] and (traffic := self.traffic()):
                view = replace(view, busiest=busiest(traffic))
        return replace(
            view, clients=self._clients[1], promised=self._clients[2], provisioned=self._clients[3]
        )

    def follow(self) -> Generator[Objects]:
        """Yields the objects now and after each change. The caller must close it to end the watches."""
        changed, stop = threading.Event(), threading.Event()
        core = f"/api/v1/namespaces/{self.source.namespace}"
        for path, label in ((f"{core}/configmaps", KIND_LABEL), (f"{core}/pods", NODE_LABEL)):
            args = (path, {"labelSelector": label}, changed, stop)
            threading.Thread(target=self._watch, args=args, name=f"watch {path}", daemon=True).start()
        try:
            while True:
                changed.clear()
                began = time.monotonic()
                objects = self.read()
                rest = min(REST * (time.monotonic() - began), MOST_REST_SECONDS)
                yield objects
                changed.wait(REFRESH_SECONDS)
                self.sleep(max(rest, self.settle))
        finally:
            stop.set()
            self.source.close()

    def _watch(
        self, path: str, query: dict[str, str], changed: threading.Event, stop: threading.Event
    ) -> None:
        while not stop.is_set():
            try:
                for _ in self.source.watch(path, query):
                    changed.set()
            except (SidecarError, OSError, ValueError):
                changed.set()  # the next read reports the error
            stop.wait(RETRY_SECONDS)

    @property
    def _lease(self) -> str:
        return f"/apis/coordination.k8s.io/v1/namespaces/{self.source.namespace}/leases/{LEASE_NAME}"

    def _now(self, lease: Object | None) -> datetime:
        """Estimates the time on the leader's clock from its lease."""
        now, renewed = self.clock(), _renewed(lease)
        if renewed is None or renewed == self._dead or abs(now - self._ahead - renewed) < RENEWED:
            return now - self._ahead
        self.sleep(RENEWAL_SECONDS)
        try:
            again = _renewed(self.source.get(self._lease, {}))
        except SidecarError:
            again = None
        if again is None or again == renewed:
            self._dead = renewed
        else:
            self._ahead = self.clock() - again
        return now - self._ahead

    def elsewhere(self) -> tuple[str, ...]:
        """Returns the namespaces with a storage cluster, if the caller has permission to list them."""
        try:
            found = self.source.get("/api/v1/configmaps", {"labelSelector": f"{KIND_LABEL}={Kind.STATUS}"})
        except SidecarError:
            return ()
        return tuple(sorted(str(item["metadata"]["namespace"]) for item in _items(found)))


def observations(item: Object) -> tuple[tuple[Observation, ...], Settings]:
    """Parses the ConfigMap in which the leader publishes its observations. Raises Unavailable."""
    try:
        packed = b64decode((item.get("binaryData") or {})[ObservedKey.OBSERVATIONS])
        settings = decode(Settings, json.loads(item["data"][ObservedKey.SETTINGS]))
        found = unpack(packed)
    except KeyError:
        raise Unavailable("the leader has not published yet what it observes") from None
    except MALFORMED_OBJECT_ERRORS as error:
        raise Unavailable(f"ConfigMap {OBSERVED_NAME} is malformed: {error}") from error
    if not found:
        raise Unavailable(f"ConfigMap {OBSERVED_NAME} holds no observation")
    return found, settings


def _items(answer: Object | None) -> tuple[Object, ...]:
    return tuple((answer or {}).get("items") or ())


def _renewed(lease: Object | None) -> datetime | None:
    """Returns when the lease was last renewed; None if it has no holder."""
    spec = (lease or {}).get("spec") or {}
    return parse_time(spec.get("renewTime")) if spec.get("holderIdentity") else None
