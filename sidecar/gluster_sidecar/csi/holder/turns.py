"""Limits the hand-overs in the whole cluster: each needs one of a few Leases."""

from __future__ import annotations

import logging
import threading
import time
from collections.abc import Callable
from contextlib import suppress
from typing import Final

from gluster_sidecar.common.kube.client import Api
from gluster_sidecar.common.kube.election import Lease, LeaseRenewer
from gluster_sidecar.contract.replacements import HAND_OVER_LEASES
from gluster_sidecar.errors import ApiError

log = logging.getLogger(__name__)

ASK_SECONDS: Final = 2
STUCK_SECONDS: Final = 120
"""A hand-over that takes longer loses its Lease, as does that of a node that dies."""


class Turns:
    def __init__(
        self, api: Api, namespace: str, pod: str, clock: Callable[[], float] = time.monotonic
    ) -> None:
        self._leases = [Lease(api, namespace, pod, name) for name in HAND_OVER_LEASES]
        self._clock = clock
        self._asked_at = float("-inf")
        self._ended = threading.Event()

    def begin(self) -> bool:
        """Returns whether this pod has got a turn. It must then call `end`."""
        if (now := self._clock()) < self._asked_at + ASK_SECONDS:
            return False
        self._asked_at = now
        try:
            lease = next((lease for lease in self._leases if lease.contend(now)), None)
        except ApiError as error:
            log.warning("cannot get a Lease for the hand-over: %s", error)
            return False
        if lease is not None:
            self._ended = threading.Event()
            LeaseRenewer(lease, self._clock, lambda: self._clock() < now + STUCK_SECONDS).start(self._ended)
        return lease is not None

    def end(self) -> None:
        self._ended.set()
        for lease in self._leases:
            with suppress(ApiError):  # it expires
                lease.release(self._clock())
