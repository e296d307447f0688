"""What the fake `kubectl` answers, whole or damaged."""

from __future__ import annotations

import json
from dataclasses import replace
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

from gluster_sidecar.storage_node.controller.publish.observations import Publisher
from gluster_sidecar.storage_node.planner import Decision
from gluster_sidecar.storage_node.status.objects import Objects
from hypothesis import strategies as st

from tests.sidecar.objects import stamp
from tests.sidecar.storage_node.status import states

HEALTHY = states.healthy()
nonsense = st.recursive(
    st.none() | st.booleans() | st.integers() | st.text(max_size=5) | st.just("9" * 5000),
    lambda inner: st.lists(inner, max_size=2) | st.dictionaries(st.text(max_size=3), inner, max_size=2),
    max_leaves=4,
)


def damaged(draw: st.DataObject, value: Any) -> Any:
    """Returns `value` with one part replaced by arbitrary data."""
    if draw.draw(st.sampled_from((True, False, False, False))) or not value:
        return draw.draw(nonsense)
    if isinstance(value, dict):
        key = draw.draw(st.sampled_from(sorted(value)))
        return {**value, key: damaged(draw, value[key])}
    if isinstance(value, tuple | list):
        place = draw.draw(st.integers(0, len(value) - 1))
        return (*value[:place], damaged(draw, value[place]), *value[place + 1 :])
    return draw.draw(nonsense)


def store(folder: Path, objects: Objects) -> None:
    for name in ("maps", "pods", "events", "kube_nodes"):
        (folder / name).write_text(json.dumps({"items": getattr(objects, name)}))
    (folder / "lease").write_text(json.dumps(objects.lease))


def publish(folder: Path) -> None:
    """Stores the objects that the leader of the healthy cluster writes."""
    renewed = stamp(datetime.now(UTC))  # noqa: TID251
    store(folder, replace(HEALTHY, lease={"spec": {"holderIdentity": "gluster-1-x", "renewTime": renewed}}))
    world = states.cluster().world

    class Stored:
        def merge(self, path: str, change: object) -> None:
            (folder / "observed").write_text(json.dumps(change))

    Publisher(Stored(), world.settings).take(world.cluster(1), Decision("steady"), True)
