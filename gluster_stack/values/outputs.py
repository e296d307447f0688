"""Handles late values: Outputs of other resources, passed where an argument is a `pulumi.Input`."""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Mapping
from dataclasses import fields, replace
from functools import partial
from typing import Any, TypeVar

import pulumi

Result = TypeVar("Result")
Args = TypeVar("Args")


def contains_output(value: object) -> bool:
    """Whether it is an Output, or a list or an object with one in it."""
    if isinstance(value, Mapping):
        return any(map(contains_output, value.values()))
    if isinstance(value, list | tuple):
        return any(map(contains_output, value))
    return isinstance(value, pulumi.Output | Awaitable)


def when_known(function: Callable[..., Result], *values: Any) -> pulumi.Input[Result]:
    """Applies `function` to the values. Returns the result if all are known, otherwise an Output."""
    if not contains_output(values):
        return function(*values)
    return pulumi.Output.all(*values).apply(lambda known: function(*known))


def known_part(value: Any) -> Any:
    """Returns a list or mapping without its late items."""
    if isinstance(value, Mapping):
        return {key: item for key, item in value.items() if not contains_output(item)}
    return [item for item in value if not contains_output(item)] if isinstance(value, list | tuple) else value


def checked(args: Args, check: Callable[[str, Any], None]) -> Args:
    """Returns the dataclass `args` with Outputs that fail if `check(field, value)` raises once they resolve.

    An item of a list or mapping is checked as a collection that holds only that item.
    """
    values = {item.name: getattr(args, item.name) for item in fields(args)}  # type: ignore[arg-type]
    late = {
        name: _checked(value, partial(check, name))
        for name, value in values.items()
        if contains_output(value)
    }
    return replace(args, **late) if late else args  # type: ignore[type-var]


def _check_item(check: Callable[[Any], None], key: str, item: Any) -> None:
    check({key: item})


def _checked(value: Any, check: Callable[[Any], None]) -> Any:
    if not contains_output(value):
        return value
    if isinstance(value, Mapping):
        return {key: _checked(item, partial(_check_item, check, key)) for key, item in value.items()}
    if isinstance(value, list | tuple):
        return [_checked(item, lambda one: check([one])) for item in value]

    def passed(known: Any) -> Any:
        check(known)
        return known

    return pulumi.Output.from_input(value).apply(passed)
