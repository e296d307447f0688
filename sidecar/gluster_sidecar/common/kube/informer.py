"""A local copy of a list of Kubernetes objects, kept current by a watch."""

from __future__ import annotations

import logging
import random
import threading
from collections.abc import Callable, Mapping
from typing import Final

from gluster_sidecar.errors import ApiError

from . import Object
from .client import Api, WatchTimeout
from .paging import list_pages

log = logging.getLogger(__name__)

PAGE: Final = 100
"""Objects per page of a list. A process keeps the memory that its largest response needed: 71 MB for 1,000
Nodes at once, of which 0.2 MB is useful, and 9 MB for a hundred at a time."""


class Informer:
    """A local copy of one list of objects, kept current by a watch in its own thread.

    It lists once and then receives only changes, so the load on Kubernetes does not grow with the square of
    the number of nodes.
    """

    def __init__(
        self,
        api: Api,
        path: str,
        query: Mapping[str, str],
        changed: Callable[[], None] = lambda: None,
        retry_seconds: float = 2,
        keep: Callable[[Object], Object] = lambda item: item,
    ) -> None:
        """`keep` returns the part of an object to store, which must include its name."""
        self._api, self._path, self._query = api, path, dict(query)
        self._changed = changed
        self._keep = keep
        self._retry_seconds = retry_seconds
        self._jitter = random.Random()  # its thread must not disturb a seeded test
        self._objects: dict[str, Object] = {}
        self._error: str | None = "not listed yet"
        self._lock = threading.Lock()
        self._stop = threading.Event()
        self._thread: threading.Thread | None = None
        self.started = False

    def start(self) -> None:
        self.started = True
        self._thread = threading.Thread(target=self._follow, name=f"watch {self._path}", daemon=True)
        self._thread.start()

    def stop(self) -> None:
        self._stop.set()

    def objects(self) -> list[Object]:
        """All objects as last seen. Raises ApiError while the copy cannot be trusted."""
        with self._lock:
            if self._error is not None:
                raise ApiError(f"{self._path}: {self._error}")
            if self._thread is None or not self._thread.is_alive():
                raise ApiError(f"{self._path}: the watch has stopped")
            return list(self._objects.values())

    def known(self) -> list[Object] | None:
        """Like `objects`, but None while the copy cannot be trusted. The first call starts the watch."""
        if not self.started:
            self.start()
        try:
            return self.objects()
        except ApiError:
            return None

    def _follow(self) -> None:
        while not self._stop.is_set():
            try:
                self._list_and_watch()
            except WatchTimeout as silence:
                log.info("%s: relisting", silence)  # at once; the copy is trusted unless that fails
                continue
            except ApiError as error:
                self._distrust(str(error))
            except Exception as error:
                # Distrust a copy that is no longer updated, whatever the cause: an object with an unexpected
                # shape, or a lack of file handles or memory.
                log.exception("watch of %s", self._path)
                self._distrust(f"{type(error).__name__}: {error}")
            # Wait with jitter: thousands of sidecars may have lost the same server.
            self._stop.wait(self._retry_seconds * self._jitter.uniform(0.5, 1.5))

    def _distrust(self, why: str) -> None:
        with self._lock:
            self._error = why
        self._changed()

    def _list(self) -> tuple[str, dict[str, Object]]:
        """Returns the list's resourceVersion, and the stored part of each object by name."""
        objects = dict[str, Object]()
        for page in list_pages(self._api.get, self._path, PAGE, self._query):
            objects |= {_key(item): self._keep(item) for item in page["items"]}
        return page["metadata"]["resourceVersion"], objects

    def _list_and_watch(self) -> None:
        version, objects = self._list()
        with self._lock:
            self._objects = objects
            self._error = None
        self._changed()
        while not self._stop.is_set():
            before = version
            for event in self._api.watch(self._path, {**self._query, "resourceVersion": version}):
                if event["type"] == "ERROR":
                    return  # most often "too old resource version": list again
                version = event["object"]["metadata"]["resourceVersion"]
                if event["type"] != "BOOKMARK":
                    self._take(event)
            if version == before:  # the watch ended without events: wait before retrying
                self._stop.wait(self._retry_seconds)

    def _take(self, event: Object) -> None:
        name = _key(event["object"])
        with self._lock:
            if event["type"] == "DELETED":
                self._objects.pop(name, None)
            else:
                self._objects[name] = self._keep(event["object"])
        self._changed()


def _key(item: Object) -> str:
    return f"{item['metadata'].get('namespace', '')}/{item['metadata']['name']}"
