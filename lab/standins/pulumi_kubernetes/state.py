"""The state that the engine stores for an object: the live object and its inputs. Pure.

The format matches the real provider's, so either can take over the other's state.
"""

from __future__ import annotations

from typing import Any, Final

from lab.standins.pulumi_kubernetes.objects import text_at
from lab.standins.pulumi_plugin.values import Object, Secret, conceal, reveal

INPUTS: Final = "__inputs"
API_VERSION: Final = "__initialApiVersion"
MANAGER: Final = "__fieldManager"


def checkpoint(inputs: Object, live: Object, like: Object, manager: str) -> Object:
    """Builds the state. `like` is the program's original inputs, which determine what is secret."""
    return {
        **hidden(live, like),
        INPUTS: hidden(inputs, like),
        API_VERSION: text_at(inputs, "apiVersion") or text_at(live, "apiVersion"),
        MANAGER: manager,
    }


def hidden(obj: Object, like: Object) -> Object:
    """Marks the values that are secret in `like`. For a Secret, always marks its data instead."""
    if obj.get("kind") != "Secret":
        return conceal(obj, like)
    return {k: Secret(v) if k in ("data", "stringData") else v for k, v in obj.items()}


def parse_checkpoint(state: Object) -> tuple[Object, Object, str]:
    """Returns the inputs, the live object and the field manager, with secrets unwrapped."""
    plain: dict[str, Any] = reveal(state)
    inputs = plain.get(INPUTS)
    live = {name: value for name, value in plain.items() if not name.startswith("__")}
    return (inputs if isinstance(inputs, dict) else {}), live, text_at(plain, MANAGER)
