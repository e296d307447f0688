"""The CSI controller's request about the homes of PVCs."""

from __future__ import annotations

import json
from contextlib import suppress

from gluster_sidecar.codec import decode
from gluster_sidecar.common.kube import Object
from gluster_sidecar.contract.homes import GROUP, HOMES_NAME, MOST_GROUPS, REQUEST_KEY, Request

from .values import Unreadable


def homes(item: Object | None) -> tuple[Request | None, list[str]]:
    """Returns the request, or None without its ConfigMap, and its parse errors. An unreadable one asks for
    nothing."""
    if item is None:
        return None, []
    text = (item.get("data") or {}).get(REQUEST_KEY, "{}")
    with suppress(ValueError, RecursionError):
        request = decode(Request, json.loads(text))
        if len(request.releases) <= MOST_GROUPS and all(map(GROUP.fullmatch, request.releases)):
            return request, []
    return Request(), [str(Unreadable(HOMES_NAME, REQUEST_KEY, text, "no request of the controller"))]
