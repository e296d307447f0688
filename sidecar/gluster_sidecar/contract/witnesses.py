"""Witnesses: the arbiters that give each pair of copies a quorum. Pure.

A witness is a storage node with a number of its own range and a small disk. It runs on the pod network, so it
can share a Kubernetes node with any other storage node.
"""

from __future__ import annotations

from typing import Final

FIRST_WITNESS: Final = 1001
ROLE_SUFFIX: Final = "-witness"
"""Ends the label `role` of a witness's pod. The other pods allow no second one of their role on a node."""


def is_witness(node: int | None) -> bool:
    return node is not None and node >= FIRST_WITNESS


def witness_of(node: int) -> int:
    """Returns the witness whose zone and placement the stack has chosen for this storage node's pair.

    >>> [witness_of(node) for node in (1, 2, 3)]
    [1001, 1001, 1002]
    """
    return FIRST_WITNESS + (node - 1) // 2


def pair_of(witness: int) -> tuple[int, int]:
    """
    >>> pair_of(1002)
    (3, 4)
    """
    first = 2 * (witness - FIRST_WITNESS) + 1
    return first, first + 1
