"""Keeps commands from changing shared files through a borrower."""

from __future__ import annotations

from collections.abc import Iterable

from gluster_sidecar.common.kube.access import Unavailable
from gluster_sidecar.common.kube.parse.claims import Claim
from gluster_sidecar.csi.shares import change_through_owner


def refuse_borrower(claim: Claim, bound: Iterable[Claim]) -> None:
    """Raises Unavailable, which names the owner."""
    if claim.owner_id:
        owner = next((other.title for other in bound if other.id == claim.owner_id), "")
        raise Unavailable(f"nothing was changed: {change_through_owner(claim.title, owner, claim.owner_id)}")
