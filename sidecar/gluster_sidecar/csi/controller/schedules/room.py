"""How much room the disks have left for scheduled snapshots."""

from __future__ import annotations

import os
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Final

from gluster_sidecar.claims.provisioner import Provisioner
from gluster_sidecar.claims.space import trash
from gluster_sidecar.claims.store.bricks import Bricks, Room
from gluster_sidecar.claims.store.homes import ReplicaSet, sets

PAUSE: Final = 0.15
"""No snapshot is taken that would leave less than this share free."""
GIVE_WAY: Final = 0.10
"""Below this, the oldest are deleted."""
LAST_RESORT: Final = 0.05
"""Below this, so is the last one of a PVC."""


@dataclass(frozen=True, slots=True)
class Headroom:
    rooms: tuple[Room, ...]
    """Of each replica set that is up."""
    free_inodes: float = 1.0
    """As a share."""
    used: Mapping[str, int] = field(default_factory=dict)
    """By volume handle."""
    is_freeing: bool = False
    """Whether something else is being removed, or will be as soon as room is low."""
    homes: Mapping[str, ReplicaSet] = field(default_factory=dict)
    """By volume handle."""

    @staticmethod
    def measure(provisioner: Provisioner, used: Mapping[str, int]) -> Headroom:
        """Raises OSError."""
        root, coming = provisioner.store.root, trash.purgeable(provisioner.store.all())
        volume = os.statvfs(root)
        inodes = volume.f_ffree / volume.f_files if volume.f_files else 1.0
        by_name = {each.name: each for each in sets(root)}
        rooms = [each.room for each in by_name.values() if each.room]
        homes = {
            record.id: by_name[home.set]
            for record in provisioner.store.all()
            if (home := provisioner.store.home(record.id)) and home.set in by_name
        }
        is_freeing = bool(coming - provisioner.unremoved)
        return Headroom((*(rooms or Bricks(root).rooms()),), inodes, used, is_freeing, homes)

    def free_share(self, volume: str, *, after_full_copy: bool = False) -> float:
        """Returns the share that is free on the fullest replica set that has files of the volume."""
        rooms, inodes = self.rooms, self.free_inodes
        if home := self.homes.get(volume):
            if not (home.room and home.inodes):  # it is down, so no deletion would help
                return 1.0
            rooms, inodes = (home.room,), home.inodes.free / home.inodes.size if home.inodes.size else 1.0
        added = self.used.get(volume, 0) / sum(room.size for room in rooms) if after_full_copy else 0.0
        return min(inodes, *(room.free / room.size - added for room in rooms))
