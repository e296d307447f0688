"""What a source of disks offers."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass
from typing import Protocol

import pulumi

from gluster_stack import layout
from gluster_stack.args import GlusterClusterArgs
from gluster_stack.values.problems import Problem
from gluster_stack.values.validators import Check


@dataclass(frozen=True, slots=True, kw_only=True)
class Disk:
    """The disk of one node: the values for the node's claim, and the resources behind it."""

    name: pulumi.Input[str]
    """The name under which an operator finds the disk."""
    storage_class: str
    volume: str | None = None
    """The PersistentVolume reserved for this claim, or None if the class provisions one."""
    zone: str = ""
    """The zone in which the pod must run. Empty if the volume determines it or any zone will do."""
    before: Sequence[pulumi.Resource] = ()
    """Resources that the claim depends on. They are deleted after it."""
    during: Sequence[pulumi.Resource] = ()
    """Resources that must exist while the node is a member."""


class Disks(Protocol):
    """The disks of one storage cluster. It is created once, with the resources that they share."""

    @property
    def shared(self) -> Sequence[pulumi.Resource]: ...

    def declare(self, name: str, node: layout.Node, parent: pulumi.Resource) -> Disk:
        """Declares the disk of a node. `name` is the node's name in Pulumi."""
        ...


class DiskBackend(Protocol):
    """What a module of this package offers."""

    @property
    def CHECKS(self) -> Mapping[str, Check]:
        """The checks of the arguments, by field name."""
        ...

    def together(self, args: GlusterClusterArgs, wrong: Collection[str]) -> Iterable[Problem]:
        """Finds invalid combinations of fields. Those in `wrong` are already known to be invalid."""
        ...

    def declare_disks(
        self,
        name: str,
        args: GlusterClusterArgs,
        foundation: pulumi.Input[pulumi.Resource],
        file_system: pulumi.Input[str],
        opts: pulumi.ResourceOptions,
    ) -> Disks:
        """`opts` are the options for Kubernetes objects. All resources must depend on `foundation`."""
        ...
