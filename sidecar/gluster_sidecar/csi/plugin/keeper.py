"""Keeps a copy of the holder's sessions, so that the mounts outlive the holder's container."""

from __future__ import annotations

import logging
import threading
import time
from dataclasses import asdict
from pathlib import Path
from typing import Any, Final

from gluster_sidecar.contract.refusal import Code, Refusal
from gluster_sidecar.csi import rpc, session
from gluster_sidecar.csi.session import Offer, Session

log = logging.getLogger(__name__)

REFRESH_SECONDS: Final = 1.0


class Keeper:
    """Thread-safe. `holder` is the holder's socket."""

    def __init__(self, holder: Path) -> None:
        self._holder = holder
        self._kept: dict[str, tuple[str, Session]] = {}
        self._lock = threading.Lock()
        self._holder_seen = time.monotonic()

    def methods(self) -> dict[str, rpc.Method]:
        return {session.LIST: self._offer, session.FETCH: self._share}

    def run(self, stop: threading.Event) -> None:
        while not stop.wait(REFRESH_SECONDS):
            with self._lock:
                self._refresh()

    def _refresh(self) -> None:
        try:
            self._follow(session.offer_at(self._holder))
        except rpc.NotListening:
            if time.monotonic() - self._holder_seen > session.ORPHAN_SECONDS:
                self._give_up()
            return
        except Refusal as refusal:
            log.warning("cannot copy the mounts of the holder: %s", refusal)
        self._holder_seen = time.monotonic()

    def _follow(self, offer: Offer) -> None:
        for key in [key for key, (edition, _) in self._kept.items() if offer.sessions.get(key) != edition]:
            self._kept.pop(key)[1].close()
        for key in offer.sessions.keys() - self._kept.keys():
            self._kept[key] = offer.sessions[key], session.fetch(self._holder, key)

    def _give_up(self) -> None:
        while self._kept:
            key, (_, orphan) = self._kept.popitem()
            log.error("no holder has taken over mount %s: calls on it fail from now on", key)
            orphan.fail_requests()
            orphan.close()

    def _offer(self) -> dict[str, Any]:
        with self._lock:
            return asdict(Offer({key: edition for key, (edition, _) in self._kept.items()}))

    def _share(self, key: str) -> rpc.Descriptors:
        with self._lock:
            if key not in self._kept:
                raise Refusal(Code.NOT_FOUND, f"the plugin keeps no mount {key}")
            self._holder_seen = time.monotonic()
            return self._kept[key][1].shared()
