"""An operation's further Jobs, for what its own pod cannot mount. Raises Unavailable.

The command creates them suspended, with the operator's rights. The operation only gives them their orders as
annotations, starts them, and reads their outcome from their pods' status.
"""

from __future__ import annotations

import json
import time
from collections.abc import Mapping
from contextlib import suppress
from dataclasses import replace
from typing import Final

from gluster_sidecar.codec import decode
from gluster_sidecar.common.kube.parse.jobs import container_end
from gluster_sidecar.operations.changes.job import Stopped
from gluster_sidecar.operations.orders import STARTED, Outcome

from .runner import PAUSE_SECONDS, JobFailed, JobNotStarted, JobRunner, end_of, is_over, killed

LOG_SECONDS: Final = 120
"""The command may still read the log, but a pod that has ended keeps its PVCs from being deleted."""


class HelperRunner(JobRunner):
    def run(self, name: str, container: str, orders: Mapping[str, str]) -> Outcome:
        """A Job that was killed counts as begun."""
        try:
            change = {"spec": {"suspend": False, "template": {"metadata": {"annotations": orders}}}}
            self.source.merge(name, change, "jobs")
            return self._outcome(name, container)
        except Stopped as stop:
            self.remove(name, LOG_SECONDS)
            return replace(self._outcome(name, container), failure=str(stop))
        finally:
            self.remove(name, LOG_SECONDS)

    def _outcome(self, name: str, container: str) -> Outcome:
        try:
            pod = self._started(name)
        except JobFailed as error:
            return Outcome(has_begun=not isinstance(error, JobNotStarted), failure=str(error))
        self.tell(f"{STARTED}{name}")
        while not is_over(pod, container):  # a deadline deletes a pod that still runs, and its log
            time.sleep(PAUSE_SECONDS)
            if (again := self._pod(name)) is None:
                return Outcome(has_begun=True, failure=killed("its pod was deleted"))
            pod = again
        ended = container_end(pod, container)
        with suppress(ValueError):
            return decode(Outcome, json.loads((ended or {}).get("message", "")))
        return Outcome(has_begun=True, failure=killed(end_of(pod, ended, self.OUT_OF_MEMORY)))
