"""A node reports pods that reach its ports. tests/e2e/security/test_rights.py lets real ones through."""

from __future__ import annotations

from dataclasses import dataclass

import pytest
from gluster_sidecar.common.firewall.exposure import (
    EVERY_SECONDS,
    FORGOTTEN_SECONDS,
    MOST_NODES,
    ExposureListener,
    knock,
)
from gluster_sidecar.common.firewall.rules import parse
from gluster_sidecar.common.system.http_server import serve_text


@dataclass
class Clock:
    now: float = 0.0

    def __call__(self) -> float:
        return self.now


def test_a_pod_that_gets_through_twice_is_reported_until_it_no_longer_does() -> None:
    door = ExposureListener([], clock := Clock())
    with serve_text(0, door.hear, look_seconds=0.01) as server:
        knock("localhost", "kn3", server.server_port)
        assert door.wrong() == "", "its machine's filter may have been about to start"
        clock.now += EVERY_SECONDS
        knock("localhost", "kn3", server.server_port)
        server.shutdown()
    assert door.wrong().startswith("pods on node kn3 get past the firewall")
    clock.now += FORGOTTEN_SECONDS
    assert door.wrong() == ""


@pytest.mark.parametrize("path", ["/kn3/10.1.2.3", "/", "/kn3/999.1.2.3", "/<b>/10.0.0.1"])
def test_allowed_clients_and_nonsense_are_not_reported(path: str) -> None:
    door = ExposureListener(parse(["10.1.0.0/16"]))
    door.hear(path)
    door.hear(path)
    assert door.wrong() == ""


def test_the_machines_that_it_remembers_are_bounded() -> None:
    door = ExposureListener([])
    for number in [*range(2 * MOST_NODES)] * 2:
        door.hear(f"/m{number}/10.0.0.1")
    assert f"m0 and {MOST_NODES - 1} more" in door.wrong()
