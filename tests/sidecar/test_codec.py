"""Observations as JSON and back."""

from __future__ import annotations

import json
from collections.abc import Iterator, Mapping
from dataclasses import fields, is_dataclass
from datetime import UTC, datetime
from enum import StrEnum
from types import NoneType
from typing import Any, get_args, get_type_hints

import pytest
from gluster_sidecar.codec import decode, encode
from gluster_sidecar.common.model import Cluster, Notes, Pod
from gluster_sidecar.contract.settings import Settings
from gluster_sidecar.storage_node.report.observed import Observation
from hypothesis import given, settings

from tests.sidecar.clusters import clusters


@given(clusters())
@settings(max_examples=40)
def test_values_round_trip(case: tuple[Cluster, Settings]) -> None:
    cluster, _ = case
    assert decode(Cluster, json.loads(json.dumps(encode(cluster)))) == cluster


def test_a_renamed_field_keeps_its_stored_key() -> None:
    assert decode(Notes, {"whole": ["a"]}).in_sync == {"a"}


def leaves(kind: Any, seen: set[Any]) -> Iterator[Any]:
    """The simple types that a type is made of."""
    if kind in seen or kind in (NoneType, Ellipsis):
        return
    seen.add(kind)
    if is_dataclass(kind):
        hints = get_type_hints(kind)
        for item in fields(kind):
            yield from leaves(hints[item.name], seen)
    elif arguments := get_args(kind):
        for one in arguments:
            yield from leaves(one, seen)
    else:
        yield kind


SAMPLES: Mapping[Any, object] = {
    str: "a",
    int: 7,
    bool: True,
    float: 7.0,
    datetime: datetime(2026, 1, 1, tzinfo=UTC),
}


@pytest.mark.parametrize("kind", sorted(leaves(tuple[Observation, Settings], set()), key=str))
def test_each_type_that_is_published_is_read_back(kind: Any) -> None:
    sample = next(iter(kind)) if issubclass(kind, StrEnum) else SAMPLES[kind]
    assert decode(kind, json.loads(json.dumps(encode(sample)))) == sample


@pytest.mark.parametrize("value", [None, 7, [], {}, {"node": "1"}, {"node": True}])
def test_anything_else_is_a_value_error(value: object) -> None:
    with pytest.raises(ValueError, match=r"is no|missing"):
        decode(Pod, value)
