"""Reads settings as people type them. Pure.

`normalize` rewrites what has one meaning. `guesses` proposes what a refused value probably meant.
"""

from __future__ import annotations

import difflib
import re
from collections.abc import Iterator, Mapping, Sequence
from decimal import Decimal
from typing import Any, Final

from gluster_sidecar.codec import folded
from gluster_sidecar.contract.quantity import quantity
from gluster_sidecar.contract.settings import KUBE_NODES, LOG_LEVELS, OPEN
from gluster_sidecar.contract.volume_options import DURABILITY, PROFILES

CHOICES: Final[Mapping[str, tuple[str, ...]]] = {
    "access": (KUBE_NODES, OPEN),
    "encryption": ("none", "tls"),
    "profile": (*PROFILES,),
    "durability": (*DURABILITY,),
    "file_system": ("ext4", "xfs"),
    "image_pull_policy": ("IfNotPresent", "Always", "Never"),
    "monitoring": ("none", "prometheus-operator", "google"),
    "log_level": LOG_LEVELS,
}
TOLERATION_CHOICES: Final[Mapping[str, tuple[str, ...]]] = {
    "operator": ("Exists", "Equal"),
    "effect": ("NoSchedule", "PreferNoSchedule", "NoExecute"),
}
LABELS: Final = ("node_selector", "client_node_selector", "disk_labels", "monitoring_labels")
AMOUNTS: Final = ("glusterd_requests", "glusterd_limits", "sidecar_requests", "sidecar_limits")
LEAST_BYTES: Final = 1_000_000
MOST_CORES: Final = 256
"""A container with less memory or more processors than these has a wrong unit, or none."""

_SWITCHES: Final = {"encryption": {True: "tls", False: "none"}, "monitoring": {False: "none"}}
_BOOLEANS: Final = {
    **dict.fromkeys(("true", "yes", "on", "1", "enabled"), True),
    **dict.fromkeys(("false", "no", "off", "0", "disabled"), False),
}
_MEASURE: Final = re.compile(r"\s*([0-9]{1,12}(?:\.[0-9]{1,9})?|\.[0-9]{1,9})\s*([A-Za-z]*|%)\s*")
_UNITS: Final[Mapping[str, Mapping[str, int]]] = {
    "_gb": {"g": 1, "gb": 1, "gi": 1, "gib": 1, "t": 1000, "tb": 1000, "ti": 1024, "tib": 1024},
    "_seconds": {"s": 1, "m": 60, "min": 60, "h": 3600, "d": 86_400},
    "_hours": {"h": 1, "d": 24},
    "_days": {"d": 1, "w": 7},
    "_percent": {"%": 1},
}
"""The units that people add to a number, by the end of the field's name."""


def boolean(value: object) -> bool | None:
    """Returns what `yes`, `Off` and the like mean; None for anything else."""
    return _BOOLEANS.get(str(value).strip().lower()) if isinstance(value, str | int) else None


def stripped(value: Any) -> Any:
    """Removes the spaces around all texts in parsed JSON."""
    if isinstance(value, dict):
        return {key.strip(): stripped(item) for key, item in value.items()}
    if isinstance(value, list):
        return [*map(stripped, value)]
    return value.strip() if isinstance(value, str) else value


def normalize(name: str, value: Any) -> Any:
    """Returns the value of a field in the spelling that the stack uses, or as it is."""
    if name == "log_level" and isinstance(value, str) and folded(value) == "warn":
        return "warning"
    if name in CHOICES:
        switch = boolean(value)
        chosen = _choice(value, CHOICES[name])
        return chosen if switch is None else _SWITCHES.get(name, {}).get(switch, chosen)
    if name == "disk_type" and isinstance(value, str):
        return value.strip().lower()
    if name == "architectures" and isinstance(value, list | tuple):
        return type(value)(item.lower() if isinstance(item, str) else item for item in value)
    if name == "tolerations" and isinstance(value, list | tuple):
        return type(value)(_toleration(item) if isinstance(item, Mapping) else item for item in value)
    if name == "claim_parameters" and isinstance(value, Mapping):
        # A mode must be text: YAML reads 0750 as the number 488.
        return {key: item if folded(str(key)) == "mode" else _label(item) for key, item in value.items()}
    if name == "backup" and isinstance(value, str) and ":" in value:
        return {"repository": value}
    if name in LABELS and isinstance(value, Mapping):
        return {key: _label(item) for key, item in value.items()}
    return value


def _choice(value: Any, choices: Sequence[str]) -> Any:
    same = (choice for choice in choices if isinstance(value, str) and folded(choice) == folded(value))
    return next(same, value)


def _label(value: Any) -> Any:
    """`pulumi config set --path` stores `true` and `4711` as a boolean and a number."""
    return str(value).lower() if isinstance(value, int | float) else value


def _toleration(item: Mapping[Any, Any]) -> dict[Any, Any]:
    return {
        key: _label(given) if key == "value" else _choice(given, TOLERATION_CHOICES.get(key, ()))
        for key, given in item.items()
    }


def guesses(name: str, value: Any) -> Iterator[Any]:
    """Yields what a refused value may have meant, the likeliest first. Not all of them are valid."""
    if isinstance(value, Mapping) and name in AMOUNTS:
        yield {key: meant_amount(key, item) or item for key, item in value.items()}
    elif isinstance(value, Mapping) and name in LABELS:
        yield {key: _slug(item) if isinstance(item, str) else item for key, item in value.items()}
    elif isinstance(value, Mapping) and name == "claim_parameters":
        yield {key: f"0{item}" if isinstance(item, int) else item for key, item in value.items()}
    elif isinstance(value, str) and name in CHOICES:
        by_fold = {folded(choice): choice for choice in CHOICES[name]}
        yield from map(by_fold.get, difflib.get_close_matches(folded(value), by_fold, 1))
        yield from (choice for fold, choice in by_fold.items() if value and folded(value) in fold)
        if name == "encryption":  # whoever sets it wants it
            yield "tls"
    elif isinstance(value, str):
        if (meant := number(name, value)) is not None:
            yield meant
        yield from (value.strip(), _slug(value))


def _slug(text: str) -> str:
    return re.sub(r"[_\s]+", "-", text.strip().lower())


def number(name: str, text: str) -> int | None:
    """
    >>> number("disk_size_gb", "2 TB"), number("grace_seconds", "30m"), number("node_count", "4.0")
    (2000, 1800, 4)
    """
    if not (found := _MEASURE.fullmatch(text)):
        return None
    units = next((units for end, units in _UNITS.items() if name.endswith(end)), {})
    factor = {"": 1, **units}.get(found[2].lower())
    amount = Decimal(found[1]) * (factor or 0)
    return int(amount) if factor and amount == int(amount) else None


def is_plausible(resource: str, amount: Decimal) -> bool:
    return amount <= MOST_CORES if resource == "cpu" else not 0 < amount < LEAST_BYTES


def meant_amount(resource: str, given: object) -> str | None:
    """Returns the quantity that a wrong one probably meant.

    >>> [meant_amount("memory", text) for text in ("512m", "512", "2", "1 GB", "1Gi")]
    ['512Mi', '512Mi', '2Gi', '1Gi', None]
    """
    amount, found = quantity(str(given)), _MEASURE.fullmatch(str(given))
    if found is None or (amount is not None and is_plausible(resource, amount)):
        return None
    number, unit = found[1], found[2][:1].upper()
    if resource == "cpu":
        return f"{number}m" if unit in ("", "M") else number
    unit = unit or ("G" if Decimal(number) < 32 else "M")
    return f"{number}{unit}i" if unit in "MGT" else None
