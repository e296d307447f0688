"""Reads all that `status` needs, once or at each change."""

from __future__ import annotations

import json
import threading
import time
from base64 import b64decode
from collections.abc import Callable, Generator
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, replace
from datetime import UTC, datetime, timedelta
from typing import Final

from gluster_sidecar.claims import Claim, claims
from gluster_sidecar.codec import decode
from gluster_sidecar.contract import (
    FIELD_MANAGER,
    KIND_LABEL,
    LEASE_NAME,
    NODE_LABEL,
    OBSERVED_NAME,
    Kind,
    ObservedKey,
)
from gluster_sidecar.errors import NONSENSE, SidecarError
from gluster_sidecar.report.observed import Observation, unpack
from gluster_sidecar.settings import Settings

from .clients import by_machine
from .objects import Object, Objects
from .source import Source, Unavailable
from .view import Clients, View
from .who import User, users
from .words import parse_time

RENEWED: Final = timedelta(seconds=20)
"""A lease that is held is renewed every five seconds. Where one looks older, or is of the future, it may be
this machine's clock that is wrong: it is read again after `RENEWAL_SECONDS`."""
RENEWAL_SECONDS: Final = 6.0
SETTLE_SECONDS: Final = 2.0
"""After a change others follow, and each reading costs several requests."""
REST: Final = 4
"""A pause is so many times as long as the last reading took, up to `MOST_REST_SECONDS`: of a thousand nodes
it takes seconds, and something changes all the time."""
MOST_REST_SECONDS: Final = 10.0
RETRY_SECONDS: Final = 10.0
"""Before a watch that ended is opened again."""
REFRESH_SECONDS: Final = 30.0
"""Ages are shown, and a lease that nobody renews is no change."""
CLIENTS_AGE: Final = timedelta(minutes=1)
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
    """Seconds from a change to the next reading, at least."""
    _ahead: timedelta = timedelta()
    """How much later it is by this machine's clock than by the leader's."""
    _dead: datetime | None = None
    """A renewal of the lease that was seen to be the last."""
    _clients: tuple[datetime, Clients] | None = None

    def read(self) -> Objects:
        """What could not be read is in `Objects.missing`."""
        space = self.source.namespace
        core = f"/api/v1/namespaces/{space}"
        wanted = {
            "maps": (f"{core}/configmaps", {"labelSelector": KIND_LABEL}),
            "pods": (f"{core}/pods", {"labelSelector": NODE_LABEL}),
            "events": (f"{core}/events", {"fieldSelector": f"source={FIELD_MANAGER}"}),
            "machines": ("/api/v1/nodes", {}),
            "lease": (self._lease, {}),
        }
        found, missing = dict[str, Object](), dict[str, str]()

        def read(name: str) -> None:
            try:
                found[name] = self.source.get(*wanted[name])
            except SidecarError as error:
                missing[name] = f"{name}: {error}"

        with ThreadPoolExecutor(len(wanted)) as pool:
            list(pool.map(read, wanted))
        maps, pods, events, machines = (_items(found.get(name)) for name in list(wanted)[:4])
        return Objects(
            at=self._now(found.get("lease")),
            namespace=space,
            maps=maps,
            pods=pods,
            lease=found.get("lease"),
            machines=machines,
            events=events,
            missing=dict(sorted(missing.items())),
            elsewhere=() if maps or "maps" in missing else self._elsewhere(),
        )

    def observed(self) -> tuple[tuple[Observation, ...], Settings]:
        """What the leader observed last, the oldest first, and the settings that it decided by. Raises
        Unavailable."""
        path = f"/api/v1/namespaces/{self.source.namespace}/configmaps/{OBSERVED_NAME}"
        return observations(self.source.get(path, {}))

    def users(self, most: int | None = None) -> tuple[tuple[Claim, ...], tuple[User, ...], dict[str, str]]:
        """Claims of the volume, the pods that use them, and by namespace why its pods are not known. It reads
        the pods of `most` namespaces at most. Raises Unavailable."""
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

    def with_clients(self, view: View) -> View:
        """Adds the clients. It asks nothing without a volume, because Kubernetes may be away then."""
        if view.volume is None:
            return view
        if self._clients is None or abs(self.clock() - self._clients[0]) >= CLIENTS_AGE:
            try:
                _, using, hidden = self.users(MOST_NAMESPACES)
                found = by_machine(using, hidden)
            except SidecarError as error:
                found = Clients(unknown=str(error))
            self._clients = self.clock(), found
        return replace(view, clients=self._clients[1])

    def follow(self) -> Generator[Objects]:
        """At first, and after each change. To be closed, for it has watches open."""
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
                changed.set()  # the next reading tells what is wrong
            stop.wait(RETRY_SECONDS)

    @property
    def _lease(self) -> str:
        return f"/apis/coordination.k8s.io/v1/namespaces/{self.source.namespace}/leases/{LEASE_NAME}"

    def _now(self, lease: Object | None) -> datetime:
        """The time by the clock of the leader, as far as its lease tells."""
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

    def _elsewhere(self) -> tuple[str, ...]:
        """Namespaces with a storage cluster, if this caller may look for them."""
        try:
            found = self.source.get("/api/v1/configmaps", {"labelSelector": f"{KIND_LABEL}={Kind.STATUS}"})
        except SidecarError:
            return ()
        return tuple(sorted(str(item["metadata"]["namespace"]) for item in _items(found)))


def observations(item: Object) -> tuple[tuple[Observation, ...], Settings]:
    """Of the object that the leader publishes them in. Raises Unavailable."""
    try:
        packed = b64decode((item.get("binaryData") or {})[ObservedKey.OBSERVATIONS])
        settings = decode(Settings, json.loads(item["data"][ObservedKey.SETTINGS]))
        found = unpack(packed)
    except KeyError:
        raise Unavailable("the leader has not published yet what it observes") from None
    except NONSENSE as error:
        raise Unavailable(f"ConfigMap {OBSERVED_NAME} makes no sense: {error}") from error
    if not found:
        raise Unavailable(f"ConfigMap {OBSERVED_NAME} holds no observation")
    return found, settings


def _items(answer: Object | None) -> tuple[Object, ...]:
    return tuple((answer or {}).get("items") or ())


def _renewed(lease: Object | None) -> datetime | None:
    """When it was renewed last; None for one that nobody holds."""
    spec = (lease or {}).get("spec") or {}
    return parse_time(spec.get("renewTime")) if spec.get("holderIdentity") else None
