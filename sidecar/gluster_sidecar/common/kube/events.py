"""Events: what is done, refused or waited for, where `kubectl describe` shows it (invariant `say-why`)."""

from __future__ import annotations

from dataclasses import dataclass

from . import Object
from .event_recorder import Event, EventRecorder


@dataclass(frozen=True, slots=True)
class Events:
    """Posts Events on the objects of one namespace."""

    outbox: EventRecorder
    namespace: str

    def post(self, about: Object, rule: str, message: str, *, warning: bool = False) -> None:
        """Queues an Event on the object, without blocking the work that it reports."""
        meta, kind = about["metadata"], about.get("kind", "ConfigMap")
        told = (kind, self.namespace, meta["name"], meta.get("uid", ""), reason(rule), message)
        self.outbox.put(Event(*told, warning=warning))


def reason(rule: str) -> str:
    """Converts a rule's name to the CamelCase of Event reasons.

    >>> reason("replace_lost")
    'ReplaceLost'
    """
    return "".join(word.capitalize() for word in rule.split("_"))
