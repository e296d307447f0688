"""Converts frozen values to and from JSON, using their type annotations. Pure.

A field with its default value is omitted, so releases that know more fields can read the value.
"""

from __future__ import annotations

import re
from collections.abc import Mapping
from dataclasses import MISSING, Field, fields, is_dataclass
from datetime import datetime
from enum import StrEnum
from functools import cache
from types import NoneType
from typing import Any, TypeVar, get_args, get_origin, get_type_hints

T = TypeVar("T")


def encode(value: object) -> Any:
    """Encodes dataclasses, strings, numbers, datetimes, sets, tuples, mappings and None."""
    if is_dataclass(value):
        kind: Any = type(value)
        pairs = ((item, getattr(value, item.name)) for item in _fields(kind))
        return {stored_key(item): encode(held) for item, held in pairs if held != _default(item)}
    if isinstance(value, datetime):
        return value.isoformat()
    if isinstance(value, frozenset):
        return sorted(value)
    if isinstance(value, tuple):
        return [encode(item) for item in value]
    if isinstance(value, Mapping):
        return {str(key): encode(item) for key, item in value.items()}
    return value


def decode(kind: type[T], value: object) -> T:
    """Reverses `encode`. Raises ValueError for input that `encode` cannot have produced."""
    found: T = _decode(kind, value)
    return found


def _decode(kind: Any, value: Any) -> Any:
    origin, arguments = get_origin(kind), get_args(kind)
    if NoneType in arguments:
        (kind,) = (one for one in arguments if one is not NoneType)
        return None if value is None else _decode(kind, value)
    if is_dataclass(kind) and isinstance(value, dict):
        return _made(kind, value)
    if origin is tuple and isinstance(value, list):
        if arguments[-1] is Ellipsis:
            return tuple(_decode(arguments[0], item) for item in value)
        return tuple(_decode(one, item) for one, item in zip(arguments, value, strict=True))
    if origin is frozenset and isinstance(value, list):
        return frozenset(_decode(arguments[0], item) for item in value)
    if origin is Mapping and isinstance(value, dict):
        key = int if arguments[0] is int else str
        return {key(name): _decode(arguments[1], item) for name, item in value.items()}
    if kind is datetime and isinstance(value, str):
        return datetime.fromisoformat(value)
    if isinstance(kind, type) and issubclass(kind, StrEnum):
        return kind(value)
    if kind in (str, int, float, bool) and type(value) is kind:
        return value
    raise ValueError(f"{str(value)[:40]!r} is no {getattr(kind, '__name__', kind)}")


def _made(kind: Any, value: Mapping[str, Any]) -> Any:
    kinds, known = _kinds(kind), {stored_key(item): item.name for item in _fields(kind)}
    given = {known[key]: _decode(kinds[known[key]], held) for key, held in value.items() if key in known}
    try:
        return kind(**given)
    except TypeError as error:
        raise ValueError(str(error)) from error


@cache
def _fields(kind: Any) -> tuple[Field[Any], ...]:
    return tuple(item for item in fields(kind) if item.init)


@cache
def _kinds(kind: Any) -> Mapping[str, Any]:
    return get_type_hints(kind)


def stored_key(item: Field[Any]) -> str:
    """A renamed field keeps its key, so that what is stored or published stays readable."""
    return str(item.metadata.get("stored", item.name))


def _default(item: Field[Any]) -> object:
    return item.default_factory() if item.default_factory is not MISSING else item.default


def camel_case(name: str) -> str:
    """
    >>> camel_case("disk_size_gb")
    'diskSizeGb'
    """
    first, *rest = name.split("_")
    return first + "".join(word.capitalize() for word in rest)


def folded(text: str) -> str:
    """
    >>> folded("Small_Files") == folded("small-files")
    True
    """
    return re.sub(r"[-_\s]", "", text).lower()
