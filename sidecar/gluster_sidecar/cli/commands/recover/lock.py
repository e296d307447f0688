"""Lets one `recover` work at a time.

The lock is an annotation beside the recovery's record, so one write with a `resourceVersion` both proves that
the command still holds it and records a phase. It expires when another command has watched it stand still,
which compares no clocks.
"""

from __future__ import annotations

import json
import os
import platform
import secrets
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass, replace
from typing import Final

from gluster_sidecar.codec import decode, encode
from gluster_sidecar.common.formats.recovery import Recovery, parse_recovery
from gluster_sidecar.common.kube import Object
from gluster_sidecar.common.kube.access import Changed, Source, Unavailable
from gluster_sidecar.contract import RECOVERY_ANNOTATION, RECOVERY_LOCK_ANNOTATION, STATUS_NAME

RENEW_SECONDS: Final = 5.0
EXPIRY_SECONDS: Final = 30.0
OVERTAKEN: Final = (
    "another `recover` has gone on meanwhile, so this one stops: `kubectl gluster status` shows how far it is"
)


@dataclass(frozen=True, slots=True)
class _Lease:
    holder: str = ""
    term: int = 0
    renewals: int = 0


@dataclass(frozen=True, slots=True)
class _Stored:
    version: str
    lease: _Lease
    recovery: Recovery | None


def status_metadata(source: Source) -> Object:
    return dict(source.get(f"/api/v1/namespaces/{source.namespace}/configmaps/{STATUS_NAME}", {})["metadata"])


class RecoveryLock:
    """Methods raise Unavailable."""

    def __init__(self, source: Source, tell: Callable[[str], None]) -> None:
        self._source, self._tell, self._writing = source, tell, threading.Lock()
        self._holder = f"process {os.getpid()} on {platform.node()}, run {secrets.token_hex(3)}"
        self._recovery: Recovery | None = None
        self._is_held = False

    @contextmanager
    def held(self, expected: Recovery | None) -> Iterator[None]:
        """Refuses unless `expected` is still the recorded recovery. Can be nested."""
        if self._is_held:
            yield
            return
        self._recovery = expected
        self._acquire()
        self._is_held, stop = True, threading.Event()
        threading.Thread(target=self._keep, args=(stop,), name="recovery lock", daemon=True).start()
        try:
            yield
        finally:
            self._is_held = False
            stop.set()
            with suppress(Unavailable):  # it expires
                self._update(lambda lease: _Lease(term=lease.term))

    def recorded(self) -> Recovery | None:
        return self._read().recovery

    def record(self, recovery: Recovery) -> None:
        self._update(lambda lease: lease, recovery)

    def renew(self, least_term: int = 0) -> int:
        """Returns the term, which is higher for each later holder."""
        return self._update(
            lambda lease: replace(lease, term=max(lease.term, least_term), renewals=lease.renewals + 1)
        ).term

    def require(self) -> None:
        """Raises unless this command still has the lock."""
        self._read_own()

    def _acquire(self) -> None:
        first, began = self._read().lease, time.monotonic()
        if first.holder:
            self._tell(f"Waiting up to {EXPIRY_SECONDS:.0f} s to see whether another `recover` still runs")
        while True:
            is_expired, stored = time.monotonic() - began >= EXPIRY_SECONDS, self._read()
            if stored.lease.holder and stored.lease != first:
                raise Unavailable(
                    f"nothing was changed: another `recover` is running ({stored.lease.holder}). Let it"
                    " finish, or stop it and repeat this command"
                )
            if stored.recovery != self._recovery:
                raise Unavailable(OVERTAKEN)
            if stored.lease.holder and not is_expired:
                time.sleep(RENEW_SECONDS / 5)
                continue
            with suppress(Changed):
                self._write(stored, _Lease(self._holder, stored.lease.term + 1))
                return

    def _keep(self, stop: threading.Event) -> None:
        while not stop.wait(RENEW_SECONDS):
            with suppress(Unavailable):  # each step checks the lock itself
                self.renew()

    def _update(self, change: Callable[[_Lease], _Lease], recovery: Recovery | None = None) -> _Lease:
        with self._writing:
            while True:
                stored = self._read_own()
                with suppress(Changed):  # the leader writes this object too
                    self._write(stored, lease := change(stored.lease), recovery)
                    self._recovery = recovery or self._recovery
                    return lease

    def _read_own(self) -> _Stored:
        stored = self._read()
        if stored.lease.holder != self._holder or stored.recovery != self._recovery:
            raise Unavailable(OVERTAKEN)
        return stored

    def _read(self) -> _Stored:
        """Takes a malformed annotation for none, as `status` does."""
        metadata, lease, recovery = status_metadata(self._source), _Lease(), None
        annotations = metadata.get("annotations") or {}
        with suppress(ValueError):
            lease = decode(_Lease, json.loads(annotations.get(RECOVERY_LOCK_ANNOTATION, "{}")))
        with suppress(ValueError):
            recovery = parse_recovery(annotations.get(RECOVERY_ANNOTATION))
        return _Stored(metadata["resourceVersion"], lease, recovery)

    def _write(self, stored: _Stored, lease: _Lease, recovery: Recovery | None = None) -> None:
        annotations = {RECOVERY_LOCK_ANNOTATION: json.dumps(encode(lease))}
        if recovery:
            annotations[RECOVERY_ANNOTATION] = recovery.text()
        metadata = {"resourceVersion": stored.version, "annotations": annotations}
        self._source.merge(STATUS_NAME, {"metadata": metadata})
