"""The leader's notes without Kubernetes, as `Executor` writes them and `kube.parse.notes` reads them."""

from __future__ import annotations

from dataclasses import replace

from gluster_sidecar.common.model import Notes
from gluster_sidecar.storage_node.planner import actions as do


def noted(notes: Notes, step: do.Note) -> Notes:
    match step:
        case do.NoteHealth(in_sync, away):
            return replace(notes, in_sync=in_sync, away=away)
        case do.NoteUnproven(bricks):
            return replace(notes, unproven=bricks)
        case do.NoteRebalance(bricks, after):
            return replace(notes, rebalance_bricks=bricks, rebalance_after=after)
        case do.NoteBalanced(bricks):
            return replace(notes, balanced=bricks)
        case do.NoteReplaced(bricks):
            return replace(notes, replaced=bricks)
        case do.NoteOptions(keys):
            return replace(notes, options=keys)
        case do.NoteEncryption(stage):
            return replace(notes, encryption=stage)
