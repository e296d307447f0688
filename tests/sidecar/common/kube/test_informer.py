"""A cache that a watch keeps current, and that is trusted only while the watch works."""

from __future__ import annotations

import queue
import threading
from collections.abc import Iterator, Mapping

import pytest
from gluster_sidecar.common.kube import Object
from gluster_sidecar.common.kube.client import Api, WatchTimeout
from gluster_sidecar.common.kube.informer import PAGE, Informer
from gluster_sidecar.errors import ApiError

from lab.waiting import wait_for


def thing(name: str, version: int, **more: object) -> Object:
    return {"metadata": {"name": name, "resourceVersion": str(version)}, **more}


class Script(Api):
    """An API server with queued answers: objects for a list, events for a watch. It raises a queued exception
    in place of an answer or event."""

    def __init__(self) -> None:
        self.lists: queue.Queue[list[Object] | BaseException] = queue.Queue()
        self.events: queue.Queue[Object | BaseException | None] = queue.Queue()
        """None ends a watch."""
        self.asked: list[str] = []

    def get(self, path: str, query: Mapping[str, str] | None = None) -> Object:
        items = self.lists.get()
        if isinstance(items, BaseException):
            raise items
        return {"metadata": {"resourceVersion": "100"}, "items": items}

    def watch(self, path: str, query: Mapping[str, str]) -> Iterator[Object]:
        self.asked.append(query["resourceVersion"])
        while (event := self.events.get()) is not None:
            if isinstance(event, BaseException):
                raise event
            yield event


@pytest.fixture
def script() -> Script:
    return Script()


@pytest.fixture
def mirror(script: Script) -> Iterator[Informer]:
    mirror = Informer(script, "/things", {}, lambda: None, retry_seconds=0.01)
    mirror.start()
    yield mirror
    mirror.stop()
    script.lists.put([])
    script.events.put(None)


def names(mirror: Informer) -> list[str] | None:
    known = mirror.known()
    return None if known is None else sorted(item["metadata"]["name"] for item in known)


def test_the_watch_follows_changes_and_resumes_from_its_last_version(
    script: Script, mirror: Informer
) -> None:
    assert names(mirror) is None, "not listed yet"
    script.lists.put([thing("a", 1)])
    wait_for("listed", lambda: names(mirror) == ["a"], 30)
    script.events.put({"type": "ADDED", "object": thing("b", 101)})
    script.events.put({"type": "DELETED", "object": thing("a", 102)})
    wait_for("followed", lambda: names(mirror) == ["b"], 30)
    script.events.put({"type": "BOOKMARK", "object": {"metadata": {"resourceVersion": "150"}}})
    script.events.put(None)
    wait_for("watched again", lambda: script.asked == ["100", "150"], 30)


class Long(Api):
    """One list that is too long for one answer."""

    def __init__(self, items: list[Object]) -> None:
        self.items = items
        self.longest = 0
        self.over = threading.Event()

    def get(self, path: str, query: Mapping[str, str] | None = None) -> Object:
        assert query
        assert query["labelSelector"] == "x"
        first = int(query.get("continue", 0))
        last = first + int(query.get("limit", len(self.items)))
        self.longest = max(self.longest, last - first)
        more = {"continue": str(last)} if last < len(self.items) else {}
        return {"metadata": {"resourceVersion": "100", **more}, "items": self.items[first:last]}

    def watch(self, path: str, query: Mapping[str, str]) -> Iterator[Object]:
        assert dict(query) == {"labelSelector": "x", "resourceVersion": "100"}
        yield {"type": "DELETED", "object": thing("0", 101)}
        self.over.wait()


def test_a_long_list_is_paginated_and_objects_are_trimmed() -> None:
    """A sidecar that lists 1,000 Nodes at once keeps the memory for all of them."""
    api = Long([thing(str(number), 1, status="long") for number in range(2 * PAGE + 1)])
    mirror = Informer(
        api, "/many", {"labelSelector": "x"}, lambda: None, keep=lambda item: {"metadata": item["metadata"]}
    )
    wait_for("listed and followed", lambda: len(mirror.known() or ()) == 2 * PAGE, 30)
    assert api.longest == PAGE
    assert not any("status" in item for item in mirror.objects())
    mirror.stop()
    api.over.set()


def test_an_expired_resource_version_causes_a_relist(script: Script, mirror: Informer) -> None:
    script.lists.put([thing("a", 1)])
    script.events.put({"type": "ERROR", "object": {"code": 410}})
    script.lists.put([thing("c", 2)])
    wait_for("listed again", lambda: names(mirror) == ["c"], 30)


@pytest.mark.parametrize(
    "broken",
    [
        ApiError("the stream broke"),
        {"type": "ADDED", "object": {"metadata": {}}},
        OSError(24, "Too many open files"),
        MemoryError(),
    ],
    ids=["stream", "odd object", "no handles", "no memory"],
)
def test_a_broken_mirror_is_distrusted_until_it_is_listed_again(
    script: Script, mirror: Informer, broken: Object | BaseException
) -> None:
    script.lists.put([thing("a", 1)])
    wait_for("listed", lambda: names(mirror) == ["a"], 30)
    script.events.put(broken)
    wait_for("distrusted", lambda: names(mirror) is None, 30)
    script.lists.put([thing("b", 2)])
    wait_for("trusted again", lambda: names(mirror) == ["b"], 30)


def test_a_quiet_mirror_is_relisted_and_stays_trusted(script: Script, mirror: Informer) -> None:
    """Otherwise cycles fail briefly each time a watch on a quiet cluster is closed for its silence."""
    script.lists.put([thing("a", 1)])
    wait_for("listed", lambda: names(mirror) == ["a"], 30)
    script.events.put(WatchTimeout("nothing for so long"))
    wait_for("taken", script.events.empty, 30)
    assert names(mirror) == ["a"]
    script.lists.put([thing("b", 2)])
    wait_for("listed again", lambda: names(mirror) == ["b"], 30)
    script.events.put(WatchTimeout("nothing for so long"))
    script.lists.put(ApiError("the connection has died"))
    wait_for("distrusted", lambda: names(mirror) is None, 30)


@pytest.mark.filterwarnings("ignore::pytest.PytestUnhandledThreadExceptionWarning")
def test_a_mirror_with_a_dead_thread_is_distrusted(script: Script, mirror: Informer) -> None:
    script.lists.put([thing("a", 1)])
    wait_for("listed", lambda: names(mirror) == ["a"], 30)
    thread = next(t for t in threading.enumerate() if t.name == "watch /things")
    script.events.put(SystemExit())
    thread.join(30)
    with pytest.raises(ApiError, match="the watch has stopped"):
        mirror.objects()


def test_retries_after_an_error_event_have_jitter(script: Script, monkeypatch: pytest.MonkeyPatch) -> None:
    """All sidecars get the error at the same moment."""
    mirror, pauses = Informer(script, "/things", {}, lambda: None, retry_seconds=2), list[float]()
    monkeypatch.setattr(mirror._stop, "wait", pauses.append)
    monkeypatch.setattr(mirror._stop, "is_set", lambda: len(pauses) == 3)
    for _ in range(3):
        script.lists.put([])
        script.events.put({"type": "ERROR"})
    mirror._follow()
    assert len(set(pauses)) == 3
    assert min(pauses) >= 1
