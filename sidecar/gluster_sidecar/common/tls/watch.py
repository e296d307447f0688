"""Follows the Secrets with the keys, so that a change takes effect at once and nothing polls them."""

from __future__ import annotations

import threading
from dataclasses import dataclass, field

from gluster_sidecar.common.kube import Object
from gluster_sidecar.common.kube.client import Api
from gluster_sidecar.common.kube.informer import Informer


@dataclass(slots=True)
class SecretWatch:
    """Watches each Secret from its first use. For one thread."""

    api: Api
    namespace: str
    changed: threading.Event = field(default_factory=threading.Event)
    _informers: dict[str, Informer] = field(default_factory=dict)

    def latest(self, name: str) -> Object | None:
        """Returns None if the Secret does not exist, or its watch is not in order."""
        if name not in self._informers:
            path, query = f"/api/v1/namespaces/{self.namespace}/secrets", f"metadata.name={name}"
            self._informers[name] = Informer(self.api, path, {"fieldSelector": query}, self.changed.set)
        return next(iter(self._informers[name].known() or ()), None)

    def stop(self) -> None:
        while self._informers:
            self._informers.popitem()[1].stop()
