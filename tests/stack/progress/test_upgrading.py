"""What a waiting `up` says during an upgrade."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from gluster_sidecar.contract import (
    PLAN_NAME,
    member_name,
)

from gluster_stack.progress.watcher import LOOKS, Message, Waiting
from tests.stack.kubelet import RUNS, Object, container, event, pod, ready
from tests.stack.progress.samples import ARGS, DRIVER, config_map


def said(
    maps: Mapping[str, Mapping[str, str]], pods: Sequence[Object], events: Sequence[Object]
) -> list[Message]:
    """Returns the messages of an `up` that has written the plan."""
    named = [config_map(name.split("-")[1], **data) for name, data in maps.items()]
    objects: dict[str, Sequence[Object]] = {"configmaps": named, "pods": pods, "events": events}
    one = Waiting(ARGS, lambda path, _: objects.get(path.rpartition("/")[2], ()), [f"storage/{PLAN_NAME}"])
    return [message for now in range(2 * LOOKS) for message in one.look(now)]


def test_a_node_that_is_not_ready_gives_its_own_reason() -> None:
    one = pod("gluster-1", container(RUNS))
    failed = event(one, "Unhealthy", "Readiness probe failed: HTTP probe failed with statuscode: 503")
    members = {member_name(node): {"node": str(node), "why": f"reason {node}"} for node in (2, 1)}
    (message,) = said(members, [one, *ready("gluster-2", *DRIVER)], [failed])
    assert message.text == "gluster-1: its pod runs and is not ready: reason 1"
