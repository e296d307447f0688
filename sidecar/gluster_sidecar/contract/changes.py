"""What the commands that change users' files agree on with their Jobs (docs/changes.md). Pure."""

from __future__ import annotations

from typing import Final

from .claims import SetAside as SetAside
from .claims import is_provisioned
from .objects import DOMAIN

COMMAND: Final = ("python3", "-m", "gluster_sidecar.changes")
MAINTENANCE: Final = "gluster-maintenance"
"""Names a PVC of the whole volume, the PodTemplate of the Jobs that mount it, and their ServiceAccount."""
RECOVERY: Final = "gluster-recovery"
"""The ServiceAccount of the Job of a recovery. It also begins that Job's name."""
ASIDE_PREFIX: Final = "pvc-aside-"
LOCK_LABEL: Final = f"{DOMAIN}/changes"
"""On the Job of an operation and on its pod: the storage's namespace."""
FOLDERS: Final = f"{DOMAIN}/folders"
"""An annotation beside that label: the folders that it may change, as JSON."""


def overlap(first: str, second: str) -> bool:
    """Whether two PVCs with these folders show the same files, or some of them.

    >>> overlap("", "a"), overlap("a/b", "/a/"), overlap("a", "ab"), overlap("", ".gluster-claims/x/data")
    (True, True, False, False)
    """
    pairs = zip(filter(None, first.split("/")), filter(None, second.split("/")), strict=False)
    return is_provisioned(first) == is_provisioned(second) and all(ours == theirs for ours, theirs in pairs)
