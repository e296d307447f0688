"""Accepts the calls of earlier releases where a parameter has changed its name or its position."""

from __future__ import annotations

import functools
from collections.abc import Callable
from typing import Any

Function = Callable[..., Any]


class Renamed:
    """Also accepts the old keywords: `Renamed(old="new")`."""

    def __init__(self, **new_names: str) -> None:
        self.new_names = new_names

    def wrap(self, function: Function) -> Function:
        @functools.wraps(function)
        def call(*args: Any, **keywords: Any) -> Any:
            renamed = {new: keywords.pop(old) for old, new in self.new_names.items() if old in keywords}
            return function(*args, **keywords, **renamed)

        return call


class Inserted:
    """An optional parameter was released in front of older ones. An argument of another type in its place
    belongs to the next parameter."""

    def __init__(self, name: str, *types: type) -> None:
        self.name, self._types = name, types

    def wrap(self, function: Function) -> Function:
        import inspect  # at the top, it would slow the start of every program

        parameters = inspect.signature(function).parameters
        index = list(parameters).index(self.name)

        @functools.wraps(function)
        def call(*args: Any, **keywords: Any) -> Any:
            if len(args) > index and not isinstance(args[index], self._types):
                args = (*args[:index], parameters[self.name].default, *args[index:])
            return function(*args, **keywords)

        return call


PARAMETERS: dict[str, dict[str, Renamed | Inserted]] = {
    "gluster_sidecar.cli.commands.scrub.repair": {"format_difference": Renamed(found="difference")},
    "gluster_sidecar.controller.memory": {"Memory.__init__": Inserted("_phase", tuple)},
    "gluster_sidecar.controller.observe.local": {"OwnNode.__init__": Inserted("_stopped_at", float, int)},
    "gluster_sidecar.daemon.liveness": {"running_bricks": Renamed(found="processes")},
    "gluster_sidecar.planner.safety": {
        "blames": Renamed(one="accuser"),
        "copy_in_doubt": Renamed(one="replica_set"),
        "why_unsafe_to_replace": Renamed(one="replica_set"),
    },
    "gluster_sidecar.status.copies": dict.fromkeys(
        ("forecast", "idle", "pace", "progress", "room", "sets"), Renamed(picture="snapshot")
    ),
    "gluster_sidecar.tls.certificates": {"is_signed": Renamed(authority="authorities")},
    "gluster_stack.progress.watcher": {"Waiting.__init__": Inserted("_old_answer", str)},
}
"""For each module, its functions by today's names, and what has changed about them."""
