"""Decides every change to the storage cluster. Pure: it takes a `Cluster` and `Settings`, and returns a
`Decision`.

There are two lists of rules. `OWN_RULES` concern only this node and run on every node. `RULES` concern the
cluster and run in order; the first with a step to take wins. A `Wait` blocks all later rules, so a rule may
assume that earlier ones had nothing to do. The exceptions are a wait that affects only part of the cluster
(`Wait.alone`) and a refused step in backoff: later rules then still run, with their own gates. A decision
contains only steps that are safe given the observation. Whatever depends on their result waits for the next
observation.

Rule order and safety checks enforce these invariants (design/invariants.md):
- `one-leader`: `stand_by` is first, and only server1 with the Lease gets past it.
- `blank-never-leads`: `await_glusterd` stops a node whose glusterd is blank while others remember a volume,
  and `create_volume` uses no disk that has held a brick.
- `evidence-first`: `safety.why_unsafe` and `why_unsafe_to_replace` precede every step that could cost a copy.
- `unknown-is-not-healthy`: `None` passes no check, and a brick that is not in `Notes.in_sync` is not known to
  be in sync.
"""

from __future__ import annotations

from typing import Final

from gluster_sidecar.common.model import Cluster
from gluster_sidecar.contract.settings import Settings

from . import guard
from .configuration import adopt_peer_config
from .encryption import encrypt
from .engine import Decision, Rule, decide, is_leader
from .expand import create_volume, expand, set_options, start_volume
from .heal import launch_heal
from .health import needs_heals, note_health
from .homes import begin_homes, release_homes
from .local_rules import (
    dissolve,
    probe_forgotten_peers,
    rejoin_pool,
    restart_when_granted,
    revive_bricks,
    stop_hung_brick,
)
from .lost_sets import await_recovery, forget_lost_volume, replace_lost_sets
from .op_version import raise_op_version
from .pool import (
    await_glusterd,
    await_starts,
    await_volume_state,
    grant_starts,
    invite,
    keep_members,
    stand_by,
)
from .rebalance import rebalance, watch_rebalance
from .replacement import move_off, replace_away, replace_lost
from .rollout import roll
from .shrink import drain, release, watch_removal
from .third_copy import add_third_copies, fill_third_copies, remove_witnesses
from .witnesses import separate_witnesses

__all__ = ["OWN_RULES", "RULES", "Decision", "is_leader", "needs_heals", "plan", "plan_own"]


def plan(cluster: Cluster, settings: Settings) -> Decision:
    """Decides what the leader does to the cluster; "steady" when there is nothing to do."""
    return decide(RULES, cluster, settings)


def plan_own(cluster: Cluster, settings: Settings) -> Decision:
    """Decides what this node does for itself, whether or not it leads."""
    return decide(OWN_RULES, cluster, settings)


OWN_RULES: Final[tuple[Rule, ...]] = (
    rejoin_pool,
    dissolve,
    probe_forgotten_peers,
    adopt_peer_config,
    stop_hung_brick,
    revive_bricks,
    restart_when_granted,
)


RULES: Final[tuple[Rule, ...]] = (
    stand_by,
    guard.tear_down,
    keep_members,
    guard.free_volumes,
    forget_lost_volume,
    await_glusterd,
    guard.hold_data,
    grant_starts,
    await_volume_state,
    note_health,
    await_starts,
    launch_heal,  # these two precede the rules that wait for as long as data moves, which can take days
    release_homes,
    watch_removal,
    watch_rebalance,
    encrypt,
    invite,
    create_volume,
    set_options,
    begin_homes,
    start_volume,
    replace_lost_sets,
    replace_lost,
    replace_away,
    fill_third_copies,
    await_recovery,
    drain,
    move_off,
    release,
    remove_witnesses,
    add_third_copies,
    expand,
    rebalance,
    roll,
    separate_witnesses,
    raise_op_version,
)
