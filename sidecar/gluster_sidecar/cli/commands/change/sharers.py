"""Keeps commands from changing shared files through a borrower."""

from __future__ import annotations

from collections.abc import Iterable

from gluster_sidecar.contract.shares import change_through_owner
from gluster_sidecar.kube.access import Unavailable
from gluster_sidecar.kube.parse.claims import Claim


def refuse_borrower(claim: Claim, bound: Iterable[Claim]) -> None:
    """Raises Unavailable, which names the owner."""
    if claim.owner_id:
        owner = next((other.title for other in bound if other.id == claim.owner_id), "")
        raise Unavailable(f"nothing was changed: {change_through_owner(claim.title, owner, claim.owner_id)}")
