"""Mistakes in repairs: of a set beside a sick one, of a lost majority, and of a node that comes back."""

from __future__ import annotations

from typing import Final

from tests.mutations.mutant import mutant

REPAIRS: Final = (
    mutant(
        "repairs: a long try forgets the ones before it",
        "planner/backoff",
        " + pauses.lasts",
        "",
        "daemon/test_rebalance_failures.py::test_the_pause_grows_also_if_each_removal_takes_longer_than_it",
    ),
    mutant(
        "repairs: the grace by another machine's clock",
        "planner",
        "cluster.own.away_seen.get(node, cluster.notes.away.get(node))",
        "cluster.notes.away.get(node)",
        "planner/test_replaced.py::test_the_grace_period_runs_on_the_leaders_clock",
    ),
    mutant(
        "repairs: no room beside an old brick",
        "planner",
        "if not member.earlier:",
        "if True:",
        "planner/test_replaced.py::test_no_brick_is_made_beside_an_old_one_that_leaves_no_room",
    ),
    mutant(
        "repairs: a brick of the volume is fenced",
        "planner",
        "[0] not in hosts)",
        "[0])",
        "planner/test_replaced.py::test_a_brick_is_fenced_once_it_has_left_the_volume",
    ),
    mutant(
        "repairs: a replaced node is released before it has reported",
        "planner",
        "left is None and is_ready(cluster.pod(node))",
        "False",
        "planner/test_replaced.py::test_the_disk_of_a_replaced_node_that_is_back_is_kept_until_it_has_reported",
    ),
    mutant(
        "repairs: a disk with stranded writes is released",
        "planner",
        "member is not None and member.stranded:",
        "False:",
        "planner/test_replaced.py::test_stranded_writes_are_named_and_keep_their_disk",
    ),
    mutant(
        "repairs: the last of three without an operator",
        "planner",
        " and is_taken_as_right(cluster, last):",
        ":",
        "planner/test_majority_lost.py::test_the_last_of_three_copies_is_trusted_only_after_an_override",
    ),
    mutant(
        "repairs: an arbiter is taken as right",
        "planner",
        "volume.arbiter and last == replica_set[-1]",
        "False",
        "planner/test_majority_lost.py::test_an_arbiter_is_never_taken_as_right",
    ),
    mutant(
        "repairs: a copy that is away is given up",
        "planner",
        "if not is_unrecoverable(cluster, b)]",
        "if b.online]",
        "planner/test_majority_lost.py::test_an_unreachable_copy_is_not_abandoned",
    ),
    mutant(
        "repairs: a heal from an unproven brick",
        "planner",
        "other == last or other.id in cluster.notes.unproven",
        "other == last",
        "planner/test_majority_lost.py::test_a_brick_that_is_only_partly_in_the_volume_is_replaced_first",
    ),
    mutant(
        "repairs: a lost disk holds up the whole roll",
        "planner",
        "any(said_lost(cluster, b) for b in one)",
        "False",
        "planner/test_scopes.py::test_a_set_that_has_lost_a_disk_holds_up_the_roll_of_its_own_pods_only",
    ),
    mutant(
        "repairs: the last copy is rolled",
        "planner",
        " and first.node not in apart:",
        ":",
        "planner/test_scopes.py::test_a_set_that_has_lost_a_disk_holds_up_the_roll_of_its_own_pods_only",
    ),
    mutant(
        "repairs: a bad template reaches every set",
        "planner",
        "any(said_lost(cluster, b) for b in one)",
        "not all(b.online for b in one)",
        "planner/test_scopes.py::test_a_brick_that_is_down_for_no_known_reason_holds_up_the_whole_roll",
    ),
    mutant(
        "repairs: a confirmation counts twice",
        "controller/observe/heal_info",
        "= self._answer, None",
        "= self._answer, self._answer",
        "controller/test_heal_info.py::test_a_slow_confirmation_holds_up_no_observation_and_counts_once",
    ),
    mutant(
        "repairs: a confirmation from before a blame",
        "controller/observe/heal_info",
        "self._clear &= clear",
        "pass",
        "controller/test_heal_info.py::test_an_outdated_confirmation_is_discarded",
    ),
    mutant(
        "repairs: an old confirmation",
        "controller/observe/heal_info",
        "self.clock() - ended > FRESH_SECONDS",
        "False",
        "controller/test_heal_info.py::test_an_outdated_confirmation_is_discarded",
    ),
    mutant(
        "repairs: one set waits for the heals of another",
        "controller/observe/heal_info",
        "all_clear or _is_awaited(cluster, sets)",
        "all_clear",
        "controller/test_heal_info.py::test_one_set_is_confirmed_while_nothing_is_known_of_another",
    ),
    mutant(
        "repairs: notes over those of a later leader",
        "controller/execute",
        "self._known not in (None, found)",
        "False",
        "controller/test_notes.py::test_a_later_leaders_notes_are_not_overwritten",
    ),
    mutant(
        "repairs: notes without a version",
        "controller/execute",
        '{"metadata": version, "data": data}',
        '{"data": data}',
        "controller/test_notes.py::test_a_later_leaders_notes_are_not_overwritten",
    ),
)
