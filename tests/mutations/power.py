"""Mistakes in the ranking of copies after a power cut."""

from __future__ import annotations

from typing import Final

from tests.mutations.mutant import mutant

POWER: Final = (
    mutant(
        "power: a blamed copy survives",
        "planner",
        "if me.brick not in cut.blames",
        "if True",
        "planner/test_crash_recovery.py::test_a_copy_that_a_disk_blames_is_no_survivor",
    ),
    mutant(
        "power: a running new brick wins",
        "planner",
        "if me.brick in cluster.notes.unproven:",
        "if False:",
        "planner/test_crash_recovery.py::test_a_half_added_brick_never_wins",
    ),
    mutant(
        "power: a cut new brick wins",
        "planner",
        "return is_proven, ",
        "return ",
        "planner/test_crash_recovery.py::test_a_half_added_brick_never_wins",
    ),
    mutant(
        "power: the disks do not rank",
        "planner",
        " not is_blamed, copy",
        " copy",
        "planner/test_crash_recovery.py::test_the_latest_change_wins_unless_only_its_copy_is_blamed",
    ),
    mutant(
        "power: a running brick is blamed",
        "planner",
        " and not other.process:",
        ":",
        "planner/test_crash_recovery.py::test_a_copy_only_doubts_if_it_is_catching_up_or_the_other_runs_again",
    ),
    mutant(
        "power: both copies win",
        "planner",
        "OPPOSITE[standing] for",
        "standing for",
        "planner/test_crash_recovery.py::test_whatever_the_marks_exactly_one_of_two_copies_is_behind",
    ),
    mutant(
        "power: the later cut counts",
        "planner",
        "min(me.unclean.since",
        "max(me.unclean.since",
        "planner/test_crash_recovery.py::test_two_copies_compare_from_the_earlier_of_their_cuts",
    ),
    mutant(
        "power: the answer precedes the marks",
        "planner",
        "in asked - pending}",
        "in asked}",
        "planner/test_crash_recovery.py::test_a_survivor_answers_only_when_its_marks_are_set",
    ),
    mutant(
        "power: a late copy is never asked",
        "planner",
        "not (is_answered or last.caught_up)",
        "False",
        "planner/test_crash_recovery.py::test_a_node_that_starts_without_an_answer_keeps_asking",
    ),
    mutant(
        "power: a replaced brick marks",
        "planner",
        "if me in in_set and ",
        "if ",
        "planner/test_crash_recovery.py::test_a_replaced_brick_marks_nothing_and_is_not_marked",
    ),
    mutant(
        "power: a node that boots answers",
        "planner",
        "cluster.own.was_cut is None and",
        "False and",
        "planner/test_crash_recovery.py::test_a_node_says_nothing_before_it_knows_whether_it_lost_power_too",
    ),
)
