"""How a volume of two copies gets a third (sidecar/glusterfs/patches/third-copy.patch). Pure."""

from __future__ import annotations

from enum import StrEnum
from typing import Final

OPTION: Final = "cluster.third-copy"
FULL: Final = "full"
ARBITER: Final = "arbiter"
"""The values of `PlanKey.THIRD_COPY`."""


class Phase(StrEnum):
    """The values of `OPTION`, in their order."""

    HELD = "held"
    """The third bricks serve nobody, while the clients learn of them."""
    FENCED = "fenced"
    """From now on, the old bricks refuse clients that have not."""
    FILLING = "filling"
    IN_SYNC = "in-sync"


CLOSED: Final = (Phase.HELD, Phase.FENCED)
"""While the third bricks serve nobody, nothing heals."""
