"""What the CSI controller and the leader tell each other about the homes of PVCs. Pure.

A home is the one replica set that has all files of a PVC. The PVC, its snapshots and its set-aside files form
a group, which is named after the PVC's ID. The controller decides which groups to release, but only the
leader can set the volume option that makes all clients spread them (dht-homes.c in sidecar/glusterfs).
"""

from __future__ import annotations

import re
from collections.abc import Iterable
from dataclasses import dataclass
from typing import Final

HOMES_NAME: Final = "gluster-homes"
"""The ConfigMap that the controller writes. It exists if the stack provisions PVCs."""
REQUEST_KEY: Final = "request"
BYTES_KEY: Final = "bytes"
"""About how much the PVCs with homes use, for the preview of a growth."""

OPTION: Final = "cluster.homes"
"""`NUMBER[,GROUP...]`. Unset, no folder gets a home. The number must rise with each change of the groups."""
BEGIN: Final = "0"
MOST_GROUPS: Final = 30
GROUP: Final = re.compile("[-a-z0-9]{1,100}")
CROWDED: Final = 0.8
"""From this share of its bytes or inodes on, a replica set releases homes if another has more room."""


@dataclass(frozen=True, slots=True)
class Request:
    """The value of `REQUEST_KEY`."""

    can_begin: bool = False
    """Whether all clients know of homes. Once the option is set, the bricks refuse any other."""
    are_marked: bool = False
    """Whether each PVC on a volume of one replica set has got its home, so that a growth leaves it alone."""
    releases: tuple[str, ...] = ()
    """The groups that the option must name."""
    cleared: frozenset[str] = frozenset()
    """The bricks of `StatusKey.LEAVING` that have no home any more, and get none."""


def released_groups(option: str) -> set[str]:
    return set(option.split(",")[1:])


def releasing(option: str, groups: Iterable[str]) -> str:
    """Returns the option's next value.

    >>> releasing("0", ["pvc-b", "pvc-a"]), releasing("9,pvc-a", [])
    ('1,pvc-a,pvc-b', '10')
    """
    return ",".join((str(int(option.partition(",")[0]) + 1), *sorted(groups)))
