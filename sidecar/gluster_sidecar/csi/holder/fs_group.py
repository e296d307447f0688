"""Applies a pod's `fsGroup`: the group that may read and write in the mounted folder.

The kubelet would change every file of the volume at every pod start, while other pods use it. So the driver
takes over (VOLUME_MOUNT_GROUP) and does only what is safe on a shared volume: it changes the folder itself,
once, and nothing below it. `regroup` does the rest for a claim that nodes do not share.
"""

from __future__ import annotations

import os
import stat
from typing import Final

ROOT_GROUP: Final = 0
_SHARED: Final = stat.S_ISGID | stat.S_IRWXG
"""With set-group-ID, new entries inherit the folder's group, and new folders inherit the bit."""


def give(folder: int, group: int) -> bool:
    """Assigns an open folder to `group` if its group is still root. Returns whether `group` owns it now.

    Leaves a folder of another group unchanged. Also leaves one that `group` already owns, because an operator
    may have restricted its mode. Raises OSError.
    """
    found = os.fstat(folder)
    if found.st_gid != ROOT_GROUP or group == ROOT_GROUP:
        return found.st_gid == group
    # Set the mode first: after a crash in between, the group is still root, so a retry repeats both steps.
    os.fchmod(folder, stat.S_IMODE(found.st_mode) | _SHARED)
    os.fchown(folder, -1, group)
    return True
