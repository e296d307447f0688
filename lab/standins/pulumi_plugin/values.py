"""Property values as Pulumi's engine sends them (protobuf structs) and as plain Python values.

In Python a value is None, bool, int, float, str, list, dict, `Secret`, or the string `UNKNOWN`. The
signatures are those of sdk/go/common/resource (sig.go) and plugin/rpc.go.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any, Final

from google.protobuf import struct_pb2

Object = dict[str, Any]

SIGNATURE: Final = "4dabf18193072939515e22adb298388d"
SECRET_SIGNATURE: Final = "1b47061264138c4ac30d75fd1eb44270"
UNKNOWN: Final = "04da6b54-80e4-46f7-96ec-b56ff0331ba9"
"""The placeholder for a value that is unknown until deployment."""
_UNKNOWNS: Final = frozenset(
    {
        UNKNOWN,
        "1c4a061d-8072-4f0a-a4cb-0ff528b18fe7",
        "3eeb2bf0-c639-47a8-9e75-3b44932eb421",
        "6a19a0b0-7e62-4c92-b797-7f8e31da9cc2",
        "030794c1-ac77-496b-92df-f27374a8bd58",
        "e48ece36-62e2-4504-bad9-02848725956a",
        "dd056dcd-154b-4c76-9bd3-c8f88648b5ff",
    }
)
"""The engine's spellings of an unknown string, bool, number, array, asset, archive and object."""


@dataclass(frozen=True)
class Secret:
    """A value that is stored encrypted and never shown."""

    value: Any


def decode(struct: struct_pb2.Struct) -> Object:
    """Keeps secrets and unknowns, leaves out nulls."""
    fields = struct.fields
    return {name: value for name in fields if (value := _decode(fields[name])) is not None}


def _decode(value: struct_pb2.Value) -> Any:
    kind = value.WhichOneof("kind")
    if kind == "struct_value":
        return _decode_struct(value.struct_value)
    if kind == "list_value":
        return [_decode(item) for item in value.list_value.values]
    if kind == "number_value":
        number = value.number_value
        return int(number) if number.is_integer() else number
    if kind == "string_value":
        return UNKNOWN if value.string_value in _UNKNOWNS else value.string_value
    return value.bool_value if kind == "bool_value" else None


def _decode_struct(struct: struct_pb2.Struct) -> Any:
    signature = struct.fields.get(SIGNATURE)
    if signature is not None and signature.string_value == SECRET_SIGNATURE:
        return Secret(_decode(struct.fields["value"]))
    return decode(struct)


def encode(values: Mapping[str, Any]) -> struct_pb2.Struct:
    """The reverse of `decode`."""
    struct = struct_pb2.Struct()
    _encode_struct(values, struct)
    return struct


def _encode_struct(values: Mapping[str, Any], into: struct_pb2.Struct) -> None:
    into.SetInParent()  # an empty one would stay unset
    fields = into.fields
    for name, value in values.items():
        if value is not None:
            _encode(value, fields[name])


def _encode(value: Any, into: struct_pb2.Value) -> None:
    """Writes in place, because protobuf copies a finished message at each level of nesting."""
    if isinstance(value, Secret):
        _encode_struct({SIGNATURE: SECRET_SIGNATURE, "value": value.value}, into.struct_value)
    elif isinstance(value, Mapping):
        _encode_struct(value, into.struct_value)
    elif isinstance(value, list | tuple):
        into.list_value.SetInParent()
        for item in value:
            _encode(item, into.list_value.values.add())
    elif isinstance(value, bool):
        into.bool_value = value
    elif isinstance(value, int | float):
        into.number_value = value
    elif value is None:
        into.null_value = struct_pb2.NULL_VALUE
    else:
        into.string_value = str(value)


def reveal(value: Any) -> Any:
    """Returns a copy with all secrets unwrapped."""
    if isinstance(value, Secret):
        return reveal(value.value)
    if isinstance(value, dict):
        return {name: reveal(item) for name, item in value.items()}
    return [reveal(item) for item in value] if isinstance(value, list) else value


def has_unknown(value: Any) -> bool:
    if isinstance(value, Secret):
        return has_unknown(value.value)
    if isinstance(value, dict):
        return any(map(has_unknown, value.values()))
    return any(map(has_unknown, value)) if isinstance(value, list) else bool(value == UNKNOWN)


def has_secret(value: Any) -> bool:
    if isinstance(value, dict):
        return any(map(has_secret, value.values()))
    return any(map(has_secret, value)) if isinstance(value, list) else isinstance(value, Secret)


def conceal(plain: Object, like: Mapping[str, Any]) -> Object:
    """Returns `plain` marked secret wherever `like` is. A list with a secret becomes secret entirely."""
    result = dict(plain)
    for name, model in like.items():
        value = result.get(name)
        if value is None or isinstance(value, Secret):
            continue
        if isinstance(value, dict) and isinstance(model, dict):
            result[name] = conceal(value, model)
        elif has_secret(model):
            result[name] = Secret(value)
    return result
