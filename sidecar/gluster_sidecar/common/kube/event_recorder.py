"""Queues Events for Kubernetes, so that none is lost while the API is down and none is duplicated.

Callers only enqueue an event. One thread posts events at a limited rate and retries failures. Repeats soon
after a post are counted, and posted later as one Event with that count. So `create` is the only verb needed.
"""

from __future__ import annotations

import logging
import threading
import time
from collections.abc import Callable
from dataclasses import dataclass
from datetime import UTC, datetime
from typing import Final

from gluster_sidecar.contract import FIELD_MANAGER
from gluster_sidecar.errors import ApiError, Conflict

from . import Object
from .client import Api

log = logging.getLogger(__name__)

LONGEST: Final = 1000
"""The maximum characters in a message. The API accepts 1024."""
LONGEST_NAME: Final = 230
"""The maximum characters of an object's name used in its Event's name, which is limited to 253."""
MOST: Final = 4000
"""The maximum number of events kept. Beyond it the oldest is dropped, and logged if it was not yet posted."""
PAUSE_SECONDS: Final = 0.1
"""The pause between two posts."""
LAST_REST: Final = 60.0
"""The longest retry delay in seconds. The delay starts at one and doubles."""
USERS_SECONDS: Final = 600.0
"""`quiet_seconds` for Events on claims and pods: the same one is posted at most this often."""
REFUSED: Final = (400, 403, 404, 405, 413, 422)
"""Status codes that a retry does not change, as when the namespace is gone or writing to it is forbidden."""


@dataclass(frozen=True, slots=True)
class Event:
    """An event about one object. Equal values count as repeats."""

    kind: str
    namespace: str
    name: str
    uid: str
    """`kubectl describe` shows only Events that have the object's UID."""
    reason: str
    message: str
    warning: bool = False
    field_path: str = ""
    """The part of the object that it is about, such as `spec.containers{app}`."""


@dataclass(slots=True)
class _Entry:
    first: datetime
    last: datetime
    count: int = 1
    """How often it has happened since it was posted last."""
    quiet_until: float = 0.0
    body: Object | None = None
    """The body of an attempt with unknown outcome. The retry reuses it, so the API creates only one Event."""


class EventRecorder:
    """A thread-safe queue. `host` names the source. Repeats within `quiet_seconds` are counted."""

    def __init__(
        self,
        api: Api,
        host: str,
        quiet_seconds: float = 0.0,
        clock: Callable[[], float] = time.monotonic,
    ) -> None:
        self._api, self._host, self._quiet, self._clock = api, host, quiet_seconds, clock
        self._entries: dict[Event, _Entry] = {}
        self._lock = threading.Lock()
        self._news = threading.Event()
        self._rests_until = 0.0
        self._rest = 1.0

    @property
    def is_empty(self) -> bool:
        """Whether the API has accepted or refused every queued event."""
        with self._lock:
            return not any(entry.count or entry.body for entry in self._entries.values())

    def start(self) -> None:
        threading.Thread(target=self._run, name="events", daemon=True).start()

    def put(self, event: Event) -> None:
        """Queues an event. Never blocks and never fails."""
        now = datetime.now(UTC)  # noqa: TID251
        with self._lock:
            entry = self._entries.get(event)
            if entry is None:
                self._make_room()
                self._entries[event] = _Entry(now, now)
            else:
                entry.first = entry.first if entry.count else now
                entry.last, entry.count = now, entry.count + 1
        self._news.set()

    def _make_room(self) -> None:
        if len(self._entries) < MOST:
            return
        told = (event for event, entry in self._entries.items() if not entry.count and not entry.body)
        oldest = next(told, None)
        if oldest is None:
            oldest = next(iter(self._entries))
            log.warning(
                "dropped an Event, the queue is full: %s/%s: %s", oldest.kind, oldest.name, oldest.message
            )
        del self._entries[oldest]

    def _run(self) -> None:
        while True:
            self._news.clear()
            self._news.wait(self.send())

    def flush(self, seconds: float) -> None:
        """Posts due events for at most `seconds`. Call it before the process exits."""
        end = self._clock() + seconds
        while (wait := self.send()) is not None and self._clock() + wait < end:
            time.sleep(wait)

    def send(self) -> float | None:
        """Posts the next due event. Returns the seconds until another may be due, or None if there is none
        until the next `put`."""
        now = self._clock()
        if now < self._rests_until:
            return self._rests_until - now
        with self._lock:
            found = self._next(now)
            if found is None:
                ends = [entry.quiet_until for entry in self._entries.values()]
                return min(ends) - now if ends else None
            event, entry = found
            if entry.body is None:
                entry.body, entry.count = self._body(event, entry), 0
            body = entry.body
        done = self._post(event, body)
        self._rests_until = self._clock() + (PAUSE_SECONDS if done else self._rest)
        self._rest = 1.0 if done else min(LAST_REST, 2 * self._rest)
        if done:
            with self._lock:
                entry.body, entry.quiet_until = None, now + self._quiet
        return self._rests_until - self._clock()

    def _next(self, now: float) -> tuple[Event, _Entry] | None:
        """Returns the next due event, and forgets posted events that have not recurred."""
        for event, entry in list(self._entries.items()):
            if entry.body is not None or (entry.count and now >= entry.quiet_until):
                return event, entry
            if not entry.count and now >= entry.quiet_until:
                del self._entries[event]
        return None

    def _post(self, event: Event, body: Object) -> bool:
        """Posts the event. Returns False if it must be retried."""
        try:
            self._api.create(f"/api/v1/namespaces/{event.namespace}/events", body)
        except Conflict:
            return True  # the attempt before had reached the API
        except ApiError as error:
            if error.status not in REFUSED:
                log.warning("will retry an Event (%s): %s", event.message, error)
                if error.status:  # the cause, such as a webhook, may affect only this namespace
                    self._put_last(event)
                return False
            log.warning("dropped an Event (%s): %s", event.message, error)
        except Exception:
            # Keep the thread alive to post the other events.
            log.exception("dropped an Event (%s)", event.message)
        return True

    def _put_last(self, event: Event) -> None:
        with self._lock:
            if (entry := self._entries.pop(event, None)) is not None:
                self._entries[event] = entry

    def _body(self, event: Event, entry: _Entry) -> Object:
        now = datetime.now(UTC)  # noqa: TID251
        return {
            "apiVersion": "v1",
            "kind": "Event",
            "metadata": {
                "name": f"{event.name[:LONGEST_NAME]}.{int(now.timestamp() * 1e6):x}",
                "namespace": event.namespace,
            },
            "involvedObject": {
                "apiVersion": "v1",
                "kind": event.kind,
                "namespace": event.namespace,
                "name": event.name,
                "uid": event.uid,
                **({"fieldPath": event.field_path} if event.field_path else {}),
            },
            "reason": event.reason,
            "message": event.message[:LONGEST],
            "type": "Warning" if event.warning else "Normal",
            "firstTimestamp": _stamp(entry.first),
            "lastTimestamp": _stamp(entry.last),
            "count": entry.count,
            "source": {"component": FIELD_MANAGER, "host": self._host},
        }


def _stamp(at: datetime) -> str:
    return at.isoformat(timespec="seconds").replace("+00:00", "Z")
