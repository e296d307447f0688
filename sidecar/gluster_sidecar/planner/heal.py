"""Heals are driven: entries that wait while every brick that has them and lacks them is up."""

from __future__ import annotations

from collections.abc import Iterator
from datetime import timedelta
from typing import Final

from gluster_sidecar.actions import LaunchHeal, Step, Wait
from gluster_sidecar.model import Brick, Cluster, Volume
from gluster_sidecar.settings import Settings

from .engine import rests
from .gates import blames
from .look import volume_of

PATIENCE: Final = timedelta(seconds=10)
"""How long entries may wait without getting fewer before a heal is launched: those of writes that are under
way come and go."""


def entries_waiting(
    cluster: Cluster, volume: Volume
) -> tuple[dict[str, int | None], list[tuple[Brick, ...]]]:
    """By brick, how many entries of it others of its set lack, as its own node reported it; None for a brick
    of which that is not known. And the sets in which nothing waits by every report.

    Nothing is known of those until glusterd has confirmed it, for a report is seconds old, and a copy may
    have been out of reach since.
    """
    found, clear = dict[str, int | None](), list[tuple[Brick, ...]]()
    for one in volume.sets:
        counts = [_reported(cluster, one, brick) for brick in one]
        clear += [one] if not any(counts) and None not in counts else []
        found |= {brick.id: count if any(counts) else None for brick, count in zip(one, counts, strict=True)}
    return found, clear


def _reported(cluster: Cluster, one: tuple[Brick, ...], brick: Brick) -> int | None:
    member = cluster.holder(brick)
    said = [blames(cluster, brick, other) for other in one if other != brick]
    if member is None or brick.online is not True or (None in said and True not in said):
        return None
    return max(1, member.heals or 0) if True in said else 0


def launch_heal(cluster: Cluster, settings: Settings) -> Iterator[Step]:
    """The heal daemons see a brick come back, but not what clients met alone: a client that reached one brick
    later than the other leaves entries that nobody heals for ten minutes (seen on 11.1: a file that was
    written in the second in which a brick was started anew)."""
    volume, since = volume_of(cluster), cluster.own.heals_wait_since
    if volume is None or since is None or cluster.at - since < PATIENCE:
        return
    # Known only of sets of which every brick answers: one that is away is healed when it comes back.
    if not (waiting := sum(volume.heals_of(one) or 0 for one in volume.sets)):
        return
    step = LaunchHeal(volume.name)
    if rests(cluster, step):
        yield Wait(f"{waiting} entries wait to be healed", alone=True)
    else:
        yield step
