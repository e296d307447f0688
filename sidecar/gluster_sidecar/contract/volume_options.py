"""Volume options: those that every volume gets, and those that profiles and durability add. Pure.

The user's `volumeOptions` override both. They were chosen with `make bench`: see docs/performance.md.
"""

from __future__ import annotations

from collections.abc import Mapping
from types import MappingProxyType
from typing import Final

COMMON: Final[Mapping[str, str]] = MappingProxyType(
    {
        # A machine that loses power does not close its connections. Clients wait one to two times this many
        # seconds (with the default of 42, stalls of 46 to 80 s were measured).
        "network.ping-timeout": "10",
        # ... and give up on bytes that are not acknowledged after this long: 5.3 to 5.5 s measured.
        "client.tcp-user-timeout": "5",
        # With the default (on), a client that knew the new bricks missed files and could not create others
        # ("no subvolume in layout", ESTALE) during and right after a rebalance. Seen in two of two lab runs
        # on 11.1, and not with it off. The cause is unknown.
        "cluster.lookup-optimize": "off",
        # Backups by hard links and package stores need more than the default of 100.
        "storage.max-hardlinks": "10000",
    }
)

BY_MAJORITY: Final[Mapping[str, str]] = MappingProxyType(
    {
        # Resolves copies that blame each other (a second failure before the first was healed): data on two of
        # three copies was acknowledged, and data on only one was not. Without it such files return EIO
        # forever (seen on 11.1). Not used with an arbiter: the policy compares size and modification time and
        # counts the arbiter's empty file, which could join a stale copy to outvote the only one with the
        # data.
        "cluster.favorite-child-policy": "majority",
    }
)
"""For volumes of three full copies."""


def common(replica: int, *, arbiter: bool) -> dict[str, str]:
    """Returns the options that every volume with this layout gets."""
    return {**COMMON, **(BY_MAJORITY if replica >= 3 and not arbiter else {})}


DURABILITY: Final[Mapping[str, Mapping[str, str]]] = MappingProxyType(
    {
        "acknowledged": MappingProxyType(
            {
                # A brick acknowledges a change of a name or attribute only once it is on disk. AFR syncs only
                # contents, so a copy that loses power would lack its last seconds of changes without a mark.
                # We add this option (sidecar/patches/posix-sync-metadata.patch).
                "storage.sync-metadata": "on",
                # AFR marks such changes on all copies beforehand, not only after a copy has failed. So a
                # change that was in flight when the client or all copies lost power is found and healed. With
                # our patch, appended data is also synced before its mark is cleared.
                "cluster.optimistic-change-log": "off",
            }
        ),
        "synced": MappingProxyType({}),
    }
)
"""What survives when a copy loses power: all that was acknowledged, or what was synced."""

LATENCY: Final[Mapping[str, str]] = MappingProxyType(
    {
        "diagnostics.count-fop-hits": "on",
        "diagnostics.latency-measurement": "on",
        "diagnostics.stats-dump-interval": "10",
    }
)
"""Makes each brick time its requests and write the result to a file, which `daemon.profile` reads."""

_SMALL_FILES: Final = {
    "features.cache-invalidation": "on",  # makes the caches below safe: bricks invalidate them
    "features.cache-invalidation-timeout": "600",
    "network.inode-lru-limit": "200000",
    "performance.cache-invalidation": "on",
    "performance.md-cache-timeout": "600",
    # It would call a file missing that another machine has just created.
    "performance.nl-cache": "off",
    # Contents are cached too, and without this they are validated against cached attributes: after another
    # client rewrote a file with the same length, reads kept returning the old contents.
    "performance.quick-read-cache-invalidation": "on",
    "performance.stat-prefetch": "on",
}

PROFILES: Final[Mapping[str, Mapping[str, str]]] = MappingProxyType(
    {
        "general": MappingProxyType({}),
        "small-files": MappingProxyType(_SMALL_FILES),
        # A heal copies the file without comparing it: 1.4 times as fast for a 512 MB file.
        "large-files": MappingProxyType({"cluster.data-self-heal-algorithm": "full"}),
    }
)

_OTHER_DISTRIBUTION: Final = "its translator lacks the patches that finish interrupted moves and renames"
UNSUPPORTED: Final[Mapping[str, tuple[bool, str]]] = MappingProxyType(
    {
        "cluster.nufa": (True, _OTHER_DISTRIBUTION),
        "cluster.switch": (True, _OTHER_DISTRIBUTION),
        "storage.gfid2path": (False, "a rebalance needs it to give a moved file exactly its names"),
    }
)
"""Switches that do not work with the image's patches: the position that is refused, and why."""
