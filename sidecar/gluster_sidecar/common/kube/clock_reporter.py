"""Compares this Kubernetes node's clock with the API server's, and reports by an Event if it is off.

An Event is all that a client pod may write. A right clock costs no request.
"""

from __future__ import annotations

import logging
import threading
import time
from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Final

from gluster_sidecar.common.formats.clocks import (
    CLOCK_REASON,
    CLOCK_TOLERANCE_SECONDS,
    REPEAT_SECONDS,
    describe_offset,
)
from gluster_sidecar.common.system import clock
from gluster_sidecar.common.system.threads import keep_on
from gluster_sidecar.errors import ApiError

from .client import Api
from .event_recorder import Event, EventRecorder

log = logging.getLogger(__name__)

EVERY_SECONDS: Final = 5.0
FIRST_SECONDS: Final = 0.2
"""Until the API server has answered. A node that has just started may need its offset after a power cut."""
JITTER_SECONDS: Final = 2
"""The API server gives whole seconds. A clock near the limit must not be off and right by turns."""


@dataclass(slots=True)
class ClockReporter:
    api: Api
    namespace: str
    pod: str
    on_offset: Callable[[int], None] = lambda _: None
    """Gets the seconds that the clock is ahead at each check; 0 within the tolerance."""
    _reported: int = field(default=0, init=False)
    _repeat_at: float = field(default=0.0, init=False)

    def start(self, stop: threading.Event) -> None:
        keep_on("clock reporter", self._run, stop)

    def _run(self, stop: threading.Event) -> None:
        pause = FIRST_SECONDS
        while not stop.wait(pause):
            if self.api.server_time() is not None:
                pause = EVERY_SECONDS
            try:
                self.check()
            except (ApiError, OSError) as error:
                log.info("cannot report this node's clock: %s", error)

    def check(self) -> None:
        """Raises ApiError."""
        seconds = self._offset()
        try:
            self.on_offset(seconds)
        except OSError as error:
            log.warning("cannot record the offset of this node's clock: %s", error)
        has_stepped = abs(seconds - self._reported) > JITTER_SECONDS
        if (has_stepped or (seconds and clock.now() >= self._repeat_at)) and self._post(seconds):
            self._reported, self._repeat_at = seconds, clock.now() + REPEAT_SECONDS

    def _offset(self) -> int:
        """Returns the seconds that the clock is ahead; 0 within the tolerance, or before the first answer."""
        if (server_time := self.api.server_time()) is None:
            return 0
        seconds = round(time.time() - server_time)  # noqa: TID251
        limit = CLOCK_TOLERANCE_SECONDS - (JITTER_SECONDS if self._reported else 0)
        return seconds if abs(seconds) > limit else 0

    def _post(self, seconds: int) -> bool:
        query = {"fieldSelector": f"metadata.name={self.pod}"}
        for pod in self.api.get(f"/api/v1/namespaces/{self.namespace}/pods", query)["items"]:
            node_name = pod["spec"].get("nodeName", "")
            message = describe_offset(node_name, seconds)
            log.warning("%s", message)
            about = ("Pod", self.namespace, self.pod, pod["metadata"]["uid"])
            # Not queued: a report that arrives late would pass for a current one.
            recorder = EventRecorder(self.api, node_name)
            recorder.put(Event(*about, CLOCK_REASON, message, warning=bool(seconds)))
            recorder.send()
            return recorder.is_empty
        return False
