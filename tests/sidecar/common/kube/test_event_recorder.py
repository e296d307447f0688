"""Event delivery when the API is down, when an event repeats, and when there are many."""

from __future__ import annotations

from typing import Any

import pytest
from gluster_sidecar.common.kube import Object, event_recorder
from gluster_sidecar.common.kube.client import Api
from gluster_sidecar.common.kube.event_recorder import Event, EventRecorder
from gluster_sidecar.errors import ApiError, Conflict

QUIET = 600.0


class Server(Api):
    """Takes Events, or answers with `error`."""

    def __init__(self) -> None:
        self.error: ApiError | None = None
        self.taken: list[Object] = []
        self.asked = 0

    def create(self, path: str, body: Any) -> Object:
        self.asked += 1
        if self.error is not None:
            raise self.error
        assert path == f"/api/v1/namespaces/{body['metadata']['namespace']}/events"
        self.taken.append(body)
        return {}


class Bench:
    """An outbox with a clock of its own."""

    def __init__(self, quiet: float = QUIET) -> None:
        self.now = 0.0
        self.server = Server()
        self.box = EventRecorder(self.server, "kn1", quiet, clock=lambda: self.now)

    def run(self, seconds: float) -> list[Object]:
        """Advances the clock and returns the Events posted in that time."""
        before, end = len(self.server.taken), self.now + seconds
        while (wait := self.box.send()) is not None and self.now + wait <= end:
            self.now += wait
        self.now = end
        return self.server.taken[before:]


def event(pod: str = "web-1", message: str = "mounted again") -> Event:
    return Event("Pod", "team-a", pod, f"uid-{pod}", "VolumeRemounted", message, warning=True)


@pytest.fixture
def bench() -> Bench:
    return Bench()


def test_an_event_references_its_object_as_kubectl_describe_expects(bench: Bench) -> None:
    bench.box.put(event())
    (posted,) = bench.run(1)
    about = {"apiVersion": "v1", "kind": "Pod", "namespace": "team-a", "name": "web-1", "uid": "uid-web-1"}
    assert posted["involvedObject"] == about
    assert (posted["type"], posted["reason"], posted["count"]) == ("Warning", "VolumeRemounted", 1)


def test_a_repeated_event_is_posted_at_once_and_then_with_a_count(bench: Bench) -> None:
    bench.box.put(event())
    assert [one["count"] for one in bench.run(1)] == [1]
    for _ in range(30):
        bench.box.put(event())
        assert bench.run(10) == []
    (again,) = bench.run(QUIET)
    assert again["count"] == 30
    assert bench.run(10 * QUIET) == []
    assert bench.box.send() is None, "nothing is remembered of it"


def test_no_event_is_lost_during_an_api_outage(bench: Bench) -> None:
    bench.server.error = ApiError("no answer")
    pods = [f"web-{number}" for number in range(50)]
    for pod in pods:
        bench.box.put(event(pod))
        assert bench.run(60) == []
    assert bench.server.asked < 100, "it is not asked for each of them, nor without a pause"
    bench.server.error = None
    assert [one["involvedObject"]["name"] for one in bench.run(120)] == pods


def test_an_attempt_that_had_reached_the_api_makes_no_second_event(bench: Bench) -> None:
    names = list[str]()

    def answer_is_lost(path: str, body: Any) -> Object:
        names.append(body["metadata"]["name"])
        raise ApiError("no answer") if len(names) == 1 else Conflict("it exists", 409)

    bench.server.create = answer_is_lost  # type: ignore[method-assign]
    bench.box.put(event())
    bench.run(QUIET)
    assert len(names) == 2
    assert names[0] == names[1]


def test_a_rejected_event_blocks_no_other(bench: Bench) -> None:
    bench.server.error = ApiError("namespace team-a is being terminated", 403)
    bench.box.put(event())
    bench.run(1)
    bench.server.error = None
    bench.box.put(event("web-2"))
    assert [one["involvedObject"]["name"] for one in bench.run(1)] == ["web-2"]


def test_a_temporarily_failing_event_blocks_no_other(bench: Bench) -> None:
    take = bench.server.create

    def webhook_fails(path: str, body: Any) -> Object:
        if "team-b" in path:
            raise ApiError("failed calling webhook", 500)
        return take(path, body)

    bench.server.create = webhook_fails  # type: ignore[method-assign]
    bench.box.put(Event("Pod", "team-b", "api", "uid", "VolumeRemounted", "mounted again"))
    bench.box.put(event("web-1"))
    assert [one["involvedObject"]["name"] for one in bench.run(5)] == ["web-1"]
    assert not bench.box.is_empty
    bench.server.create = take  # type: ignore[method-assign]
    assert [one["involvedObject"]["name"] for one in bench.run(60)] == ["api"]
    assert bench.box.is_empty


def test_a_full_outbox_drops_posted_events_first(
    bench: Bench, monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
) -> None:
    monkeypatch.setattr(event_recorder, "MOST", 3)
    bench.box.put(event("told"))
    bench.run(1)
    for number in range(3):
        bench.box.put(event(f"web-{number}"))
    assert "lost" not in caplog.text
    bench.box.put(event("web-3"))
    assert "dropped an Event, the queue is full: Pod/web-0" in caplog.text
    assert [one["involvedObject"]["name"] for one in bench.run(5)] == ["web-1", "web-2", "web-3"]


def test_without_a_quiet_period_each_event_is_posted_at_once() -> None:
    bench = Bench(quiet=0)
    for _ in range(3):
        bench.box.put(event())
        assert [one["count"] for one in bench.run(1)] == [1]
