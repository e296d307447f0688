"""Checks of single values. Each returns why a value is invalid, in words that follow the setting's name."""

from __future__ import annotations

import json
import re
from collections.abc import Callable, Mapping, Sequence
from difflib import get_close_matches
from pathlib import Path
from typing import Any, Final

from gluster_sidecar import contract
from gluster_sidecar.contract import claims
from gluster_sidecar.contract.quantity import quantity
from gluster_sidecar.contract.refusal import Refusal
from gluster_sidecar.contract.volume_options import UNSUPPORTED

from gluster_stack.values import spelling
from gluster_stack.values.outputs import contains_output

_SYSTEM_FOLDER = re.compile("bin|boot|dev|etc|lib(32|64|x32)?|proc|root|run|sbin|sys|tmp|usr|var")
_LABEL_KEY = re.compile(
    r"([a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?"
)
LABEL_VALUE = re.compile(r"([A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?)?")
_OPTION = re.compile(r"[a-z][a-z0-9_-]*(\.[a-z][a-z0-9_-]*)+")
KNOWN_OPTIONS: Final = Path(__file__).with_name("volume_options.txt").read_text().splitlines()[1:]
_OPTION_VALUE = re.compile(r"[!-~]([ -~]*[!-~])?")
WORD: Final = {str: "a text", int: "a whole number", bool: "true or false"}
_RESOURCES: Final = ("cpu", "memory", "ephemeral-storage")
_TOLERATION: Final[Mapping[str, tuple[str, ...] | type]] = {
    "key": str,
    "operator": spelling.TOLERATION_CHOICES["operator"],
    "value": str,
    "effect": spelling.TOLERATION_CHOICES["effect"],
    "tolerationSeconds": int,
}

Check = Callable[[Any], str | None]
"""Returns why a value is invalid, or None if it is valid."""


def format_value(value: object) -> str:
    """A value on one line, shortened."""
    if contains_output(value):
        return "an Output"
    try:
        text = json.dumps(dict(value) if isinstance(value, Mapping) else value)
    except (TypeError, ValueError):
        text = json.dumps(repr(value))
    return text if len(text) <= 60 else text[:56] + ' ..."'


def between(least: int, most: int) -> Check:
    return lambda value: None if least <= value <= most else f"must be from {least} to {most}"


def like(pattern: str, what: str) -> Check:
    compiled = re.compile(pattern)
    return lambda value: None if compiled.fullmatch(value) else f"must be {what}"


def one_of(choices: Sequence[str]) -> Check:
    return lambda value: None if value in choices else f"must be {' or '.join(choices)}"


def empty_or_one_of(choices: Sequence[str]) -> Check:
    return lambda value: one_of(choices)(value) if value else None


def each(pattern: str, what: str) -> Check:
    def check(value: Any) -> str | None:
        for item in value:
            if not (isinstance(item, str) and re.fullmatch(pattern, item)):
                return f"has {format_value(item)}, which is not a valid {what}"
        return None

    return check


def cluster_name(value: Any) -> str | None:
    if not value[0].isalpha():
        return "must begin with a letter, because it is the name of a Service"
    if value == contract.PAGE:
        return "is the name of the status page's Service"
    return "is the name of a storage node's Service" if re.fullmatch(r"gluster-[0-9]+", value) else None


def brick_name(value: Any) -> str | None:
    taken = _SYSTEM_FOLDER.fullmatch(value)
    return f"is reserved: the disk would be mounted over the image's own /{value}" if taken else None


def nearest_option(key: object) -> str:
    """Returns the volume option that a misspelt one probably means, or ""."""
    return "".join(get_close_matches(str(key), KNOWN_OPTIONS, 1, 0.8))


def volume_options(value: Any) -> str | None:
    for key, option in value.items():
        if not (isinstance(key, str) and _OPTION.fullmatch(key)):
            return f"has {format_value(key)}, which is not a volume option such as network.ping-timeout"
        if key not in KNOWN_OPTIONS and not key.startswith("user."):
            meant = f" ({near} may be meant)" if (near := nearest_option(key)) else ""
            return f"has {format_value(key)}, which GlusterFS does not know{meant}"
        if not (isinstance(option, str | int | float) and _OPTION_VALUE.fullmatch(str(option))):
            return f"has {format_value(option)}, which is not a valid option value"
        if key in UNSUPPORTED:
            refused, why = UNSUPPORTED[key]
            # GlusterFS also knows `enable` and `disable`.
            if spelling.boolean(re.sub("(?i)able$", "abled", str(option))) in (refused, None):
                return f"has {key}, which must stay {'off' if refused else 'on'}, because {why}"
    return None


def claim_parameters(value: Any) -> str | None:
    for key, given in value.items():
        if not (isinstance(key, str) and isinstance(given, str)):
            entry = f"{format_value(key)} {format_value(given)}"
            return f'has {entry}, which must be a text, such as "0750" for a mode'
    try:
        claims.parameters(value)
    except Refusal as refusal:
        return f"has a parameter that cannot be used: {str(refusal).removeprefix('parameters: ')}"
    return None


def selector(value: Any) -> str | None:
    for key, label in value.items():
        if not (isinstance(key, str) and _LABEL_KEY.fullmatch(key)):
            return f"has {format_value(key)}, which is not a valid label key"
        if not (isinstance(label, str) and LABEL_VALUE.fullmatch(label)):
            return f"has {format_value(label)}, which is not a valid label value"
    return None


def tolerations(value: Any) -> str | None:
    for item in value:
        if not isinstance(item, Mapping) or not item.keys() <= _TOLERATION.keys():
            return f"has {format_value(item)}: a toleration has only the keys {', '.join(_TOLERATION)}"
        for key, given in item.items():
            allowed = _TOLERATION[key]
            if isinstance(allowed, tuple) and given not in allowed:
                return f"has the {key} {format_value(given)}: it is one of {', '.join(allowed)}"
            if isinstance(allowed, type) and (not isinstance(given, allowed) or isinstance(given, bool)):
                return f"has the {key} {format_value(given)}, which must be {WORD[allowed]}"
        if why := _toleration(item):
            return f"has {format_value(item)}: {why}"
    return None


def _toleration(item: Mapping[str, Any]) -> str | None:
    """Returns why the API server would reject the toleration, or None."""
    exists, key = item.get("operator") == "Exists", item.get("key", "")
    if exists and item.get("value"):
        return "with the operator Exists there is no value"
    if not exists and not key:
        return "without a key the operator must be Exists"
    if key and not _LABEL_KEY.fullmatch(key):
        return f"{format_value(key)} is not a valid taint key"
    if not LABEL_VALUE.fullmatch(item.get("value", "")):
        return f"{format_value(item['value'])} is not a valid taint value"
    if "tolerationSeconds" in item and item.get("effect") != "NoExecute":
        return "tolerationSeconds goes with the effect NoExecute"
    return None


def amounts(value: Any) -> str | None:
    for key, amount in value.items():
        if key not in _RESOURCES:
            return f"has {format_value(key)}, which is none of {', '.join(_RESOURCES)}"
        number = quantity(str(amount)) if isinstance(amount, str | int | float) else None
        if number is None or isinstance(amount, bool) or number < 0:
            return f"has {format_value(amount)}, which is not a quantity such as 500m or 1Gi"
        if not spelling.is_plausible(key, number):
            unit = "processors" if key == "cpu" else "bytes"
            return f"has the {key} {format_value(amount)}, which means {number.normalize():,f} {unit}"
    return None
