"""Keeps the stack of mounts at a target low, however often the client is restarted.

A container has the mount that was on top when it started. It receives a later mount only if the host stacks
that on the container's mount. So this module keeps the dead mounts that running containers depend on, and the
lowest, which hide the folder beneath. It removes the others. The kernel shows the dependency: a container's
mount names the peer group of its master. The stack is therefore no higher than the number of running
containers plus three.

It works on mounts only and never accesses their file systems, which are dead.
"""

from __future__ import annotations

from collections.abc import Collection, Sequence
from pathlib import Path
from typing import Final

from gluster_sidecar.common.system.mount_table import Mount

from . import containers, mounts

LOW: Final = 2
"""The floor (`mounts.FLOOR`) and the first mount, which always stay."""


def lower(targets: Collection[str], scratch: Path) -> None:
    """Removes the dead mounts that no container uses from the targets, before a new one is stacked on them.

    All mounts there except the floor must be dead. This may miss a container that is just starting. That
    container gets errors, as it would whenever the client is dead, and must be restarted.
    """
    stacks = {target: stack for target in targets if len(stack := mounts.at(target)) > LOW}
    if not stacks:
        return
    followed = _followed({group for stack in stacks.values() for one in stack for group in one.groups()})
    for target, stack in stacks.items():
        kept = plan(stack, followed)
        if len(kept) < len(stack):
            _rebuild(target, stack, kept, scratch)


def plan(stack: Sequence[Mount], followed: Collection[int]) -> list[Mount]:
    """Returns the mounts to keep, lowest first."""
    return [one for index, one in enumerate(stack) if index < LOW or one.shared in followed]


def _rebuild(target: str, stack: Sequence[Mount], kept: Sequence[Mount], scratch: Path) -> None:
    """Reduces the stack to `kept`. Only the top mount is reachable, so this unmounts down to the lowest
    unwanted one and parks the kept ones in `scratch` meanwhile. A clone stays in the same peer group, so
    propagation to containers continues."""
    good = next(index for index, one in enumerate(stack) if index >= len(kept) or one != kept[index])
    held = list[Path]()
    mounts.clear(str(scratch))
    scratch.mkdir(parents=True, exist_ok=True)
    mounts.lay_private(str(scratch))
    try:
        for one in reversed(stack[good:]):
            if one in kept:
                held.append(scratch / str(len(held)))
                held[-1].mkdir()
                mounts.clone(target, str(held[-1]))
            mounts.detach(target)
        for place in reversed(held):
            mounts.clone(str(place), target)
            mounts.detach(str(place))  # before a new mount propagates to its peer group
    finally:
        mounts.clear(str(scratch))


def _followed(groups: Collection[int]) -> set[int]:
    """Returns the `groups` that propagate to a container's mount, in any mount namespace of the node."""
    return {group for found in containers.namespaces() for group in followed(found, groups)}


def followed(found: Sequence[Mount], groups: Collection[int]) -> set[int]:
    """Returns the `groups` that the mounts of one namespace depend on directly.

    Ignores a mount whose parent is also in `groups`. It belongs to a copy of the stack, in the host's
    namespace or in one that sees all host mounts, and new mounts propagate there anyway.
    """
    copies = {one.number for one in found if not one.groups().isdisjoint(groups)}
    return {
        group
        for one in found
        if one.number in copies and one.parent not in copies
        for group in one.groups() & set(groups)
    }
