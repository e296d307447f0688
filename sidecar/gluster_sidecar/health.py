"""/healthz (the loop turns), /readyz and /metrics, from what the last cycle left here."""

from __future__ import annotations

import time
from dataclasses import dataclass, field
from http.server import ThreadingHTTPServer
from typing import Final

from . import exposition
from .contract import HEALTH_PORT
from .metrics import Samples, Tally
from .report import Readiness
from .world.bounded_server import serve_text

STUCK_SECONDS: Final = 600
"""A cycle may last several gluster commands of 120 s each; beyond this the loop hangs."""
STALE_SECONDS: Final = 300
"""After so long without a cycle, what the last one found says nothing of now, and is not Ready (law 4)."""


@dataclass(slots=True)
class Health:
    """Written by the loop, read by the probes' threads; each attribute is replaced whole."""

    readiness: Readiness = field(default_factory=lambda: Readiness(False, "no look yet"))
    gauges: Samples = field(default_factory=dict)
    tally: Tally = field(default_factory=Tally)
    turned_at: float = field(default_factory=time.monotonic)
    observed_at: float = field(default_factory=time.monotonic)
    """When the last cycle ended that could observe the cluster; before the first, the process' start."""

    def is_fresh(self) -> bool:
        """What the last cycle found is of now."""
        return time.monotonic() - self.turned_at < STALE_SECONDS

    def answer(self, path: str) -> tuple[int, str]:
        quiet = time.monotonic() - self.turned_at
        if path == "/healthz":
            return (200, "ok\n") if quiet < STUCK_SECONDS else (500, f"no cycle for {quiet:.0f} s\n")
        if path == "/readyz":
            if not self.is_fresh():
                return 503, f"nothing is known: no cycle for {quiet:.0f} s\n"
            return (200 if self.readiness.ready else 503), self.readiness.why + "\n"
        if path == "/metrics":
            return 200, exposition.text(self._samples())
        return 404, "known: /healthz /readyz /metrics\n"

    def _samples(self) -> Samples:
        """Without the gauges of a cycle that says nothing of now."""
        age = time.monotonic() - self.observed_at
        gauges = self.gauges if age < STALE_SECONDS else {}
        return {**gauges, **self.tally, ("gluster_sidecar_observation_age_seconds",): round(age, 1)}


def serve(health: Health, port: int = HEALTH_PORT, *, look_seconds: float = 3600) -> ThreadingHTTPServer:
    """Answers in a thread of its own until `shutdown()`. Raises OSError if the port is taken.

    `look_seconds`: how often the thread looks whether it shall end, if nobody asks it anything.
    """
    return serve_text(port, health.answer, look_seconds)
