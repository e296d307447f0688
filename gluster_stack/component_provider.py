"""Offers the components to programs in other languages, through Pulumi's component host (`plugin/`).

Pulumi reads inputs and outputs from runtime annotations, so this module does not use `from __future__ import
annotations`. The input types are built from the fields of the argument classes.
"""

from collections.abc import Mapping, Sequence
from dataclasses import MISSING, Field, fields
from inspect import get_annotations
from typing import Any, Final, get_args, get_origin

import pulumi
from gluster_sidecar import __version__
from gluster_sidecar.codec import camel_case
from pulumi.errors import InputPropertiesError, InputPropertyErrorDetails
from pulumi.provider import ConstructResult
from pulumi.provider.experimental.component import ComponentProvider
from pulumi.provider.server import ComponentInitError

from gluster_stack import claim, cluster
from gluster_stack.args import ClusterReference, GlusterClaimArgs, GlusterClusterArgs
from gluster_stack.config.validation import problems
from gluster_stack.values.problems import Problem
from gluster_stack.values.validators import format_value

PACKAGE: Final = "gluster-stack"
VERSION: Final = __version__


def _known(hint: Any) -> Any:
    """Converts a type hint to one that Pulumi's analyzer understands."""
    if hint is ClusterReference:
        return _inputs(hint)
    kinds: dict[Any, Any] = {Mapping: dict, Sequence: list}
    kind = kinds.get(get_origin(hint))
    return kind[tuple(_known(part) for part in get_args(hint))] if kind else hint


def _first_line(kind: type) -> int | None:
    """From Python 3.13 on, `inspect` finds the source of a class by this, not by its name."""
    return getattr(kind, "__firstlineno__", None)


def _inputs(args: type) -> type:
    # Not `get_type_hints`, which fails on the forward reference in `pulumi.Input`.
    hints = get_annotations(args, eval_str=True)
    # Other languages use `dependsOn` instead of `ClusterReference.after`.
    known = {item.name: _known(hints[item.name]) for item in fields(args) if item.name != "after"}
    needed = {item.name for item in fields(args) if _is_needed(item)}
    annotations = {name: hint if name in needed else hint | None for name, hint in known.items()}
    # Keeps the name and module of the argument class, because Pulumi reads the descriptions there.
    source = {"__module__": args.__module__, "__firstlineno__": _first_line(args)}
    return type(args.__name__, (), {"__annotations__": annotations, **source})


def _is_needed(item: Field[Any]) -> bool:
    return item.default is MISSING and item.default_factory is MISSING


ClusterInputs: Final = _inputs(GlusterClusterArgs)
ClaimInputs: Final = _inputs(GlusterClaimArgs)


class GlusterCluster(cluster.GlusterCluster):
    """GlusterFS on Kubernetes: disks, nodes, a volume that sidecars manage, and a Service for clients."""

    __module__ = cluster.__name__  # Pulumi reads the descriptions of the outputs there
    __firstlineno__ = _first_line(cluster.GlusterCluster)
    __annotations__ = get_annotations(cluster.GlusterCluster, eval_str=True)

    def __init__(
        self,
        name: str,
        args: ClusterInputs,  # type: ignore[valid-type]
        opts: pulumi.ResourceOptions | None = None,
    ) -> None:
        """Pulumi passes `args` as a dict keyed by field name.

        Raises InputPropertiesError for invalid values. That error reaches programs in any language.
        """
        whole = GlusterClusterArgs(**_whole(args))
        if wrong := problems(whole):
            raise InputPropertiesError("", [_details(problem) for problem in wrong])
        super().__init__(name, whole, opts)


class GlusterClaim(claim.GlusterClaim):
    """A claim for the volume of a storage cluster or one folder of it, in any namespace."""

    __module__ = claim.__name__
    __firstlineno__ = _first_line(claim.GlusterClaim)
    __annotations__ = get_annotations(claim.GlusterClaim, eval_str=True)

    def __init__(
        self,
        name: str,
        args: ClaimInputs,  # type: ignore[valid-type]
        opts: pulumi.ResourceOptions | None = None,
    ) -> None:
        """`args`: as for `GlusterCluster`. Raises RunError for values that are wrong."""
        given: dict[str, Any] = {**args}
        reference = ClusterReference(**given.pop("cluster", {}))
        super().__init__(name, GlusterClaimArgs(**given, cluster=reference), opts)


class Host(ComponentProvider):
    """Reports invalid inputs as Pulumi errors instead of tracebacks."""

    def construct(
        self,
        name: str,
        resource_type: str,
        inputs: pulumi.Inputs,
        options: pulumi.ResourceOptions | None = None,
    ) -> ConstructResult:
        try:
            return super().construct(name, resource_type, inputs, options)
        except ComponentInitError as error:
            if isinstance(error.inner, InputPropertiesError | pulumi.RunError):
                raise error.inner from None
            raise


def host() -> Host:
    return Host([GlusterCluster, GlusterClaim], PACKAGE, version=VERSION)


def _details(problem: Problem) -> InputPropertyErrorDetails:
    reason = f"is {format_value(problem.value)}: {problem.explanation()}"
    return {"property_path": camel_case(problem.field), "reason": reason}


def _whole(value: Any) -> Any:
    """Converts whole floats to ints, recursively. Pulumi passes all numbers inside objects as floats."""
    if isinstance(value, Mapping):
        return {key: _whole(item) for key, item in value.items()}
    if isinstance(value, list):
        return [_whole(item) for item in value]
    return int(value) if isinstance(value, float) and value.is_integer() else value
