"""Writes the ConfigMap `gluster-claims`: the report, and the annotation at which a destroy stops."""

from __future__ import annotations

import json
import time
from contextlib import suppress
from dataclasses import replace
from typing import Final

from gluster_sidecar.codec import decode, encode
from gluster_sidecar.common.kube.client import Api
from gluster_sidecar.contract import CLAIMS_ANNOTATION, CLAIMS_NAME
from gluster_sidecar.contract.claims import REPORT_KEY, Entry, Report
from gluster_sidecar.errors import MALFORMED_OBJECT_ERRORS

RENEW_SECONDS: Final = 60.0
"""What has not changed is written again this often, so that a reader can tell a dead controller."""


class Publisher:
    """Methods raise ApiError, such as until the stack has created the ConfigMap."""

    def __init__(self, api: Api, namespace: str) -> None:
        self._api, self._path = api, f"/api/v1/namespaces/{namespace}/configmaps/{CLAIMS_NAME}"
        self._report: Report | None = None
        self._in_use: str | None = None
        self._reported_at = self._guarded_at = 0.0

    def report(self, report: Report) -> None:
        is_same = self._report is not None and replace(report, at=self._report.at) == self._report
        if not is_same or time.monotonic() - self._reported_at > RENEW_SECONDS:
            self._api.merge(
                self._path, {"data": {REPORT_KEY: json.dumps(encode(report), separators=(",", ":"))}}
            )
            self._report, self._reported_at = report, time.monotonic()

    def last_entries(self) -> tuple[Entry, ...]:
        """Returns those of the published report, which may be another controller's."""
        with suppress(*MALFORMED_OBJECT_ERRORS):
            return decode(Report, json.loads(self._api.get(self._path)["data"][REPORT_KEY])).entries
        return ()

    def guard(self, in_use: str) -> None:
        if in_use != self._in_use or time.monotonic() - self._guarded_at > RENEW_SECONDS:
            self._api.merge(self._path, {"metadata": {"annotations": {CLAIMS_ANNOTATION: in_use or None}}})
            self._in_use, self._guarded_at = in_use, time.monotonic()
