"""Mistakes in the choice of the right copy after a power cut."""

from __future__ import annotations

from typing import Final

from tests.mutations.mutant import mutant

POWER: Final = (
    mutant(
        "power: only the notes choose",
        "planner",
        "if not is_majority_cut(copies):",
        "if True:",
        "test_unclean.py::test_a_copy_is_chosen_although_the_leader_has_taken_all_off_its_notes",
    ),
    mutant(
        "power: a new brick is chosen",
        "planner",
        "2 * (1 + clears) > len(copies)",
        "True",
        "test_unclean.py::test_a_new_brick_is_not_chosen_although_nobody_has_blamed_it_yet",
    ),
    mutant(
        "power: an old report wins",
        "planner",
        "for other in copies) < len(copies)",
        "for other in copies) <= len(copies)",
        "test_unclean.py::test_of_two_copies_an_old_report_does_not_overrule_a_later_change",
    ),
    mutant(
        "power: a second copy is chosen",
        "planner",
        "if me.unclean and (told :=",
        "if False and (told :=",
        "test_unclean.py::test_no_second_copy_is_chosen_when_the_first_has_started",
    ),
    mutant(
        "power: the copy that runs is not marked",
        "planner",
        "me in right and rest and",
        "False and",
        "test_unclean.py::test_two_lose_power_before_the_third_has_healed",
    ),
    mutant(
        "power: a copy starts early",
        "planner",
        "if pending - asked or ",
        "if ",
        "test_unclean.py::test_nobody_may_start_before_the_copy_that_runs_is_marked_too",
    ),
    mutant(
        "power: a copy in sync gives way",
        "planner",
        "if can_give_way and not (me.unclean or me.caught_up)",
        "if can_give_way",
        "test_unclean.py::test_a_copy_that_has_caught_up_does_not_give_way_to_one_cut_copy",
    ),
    mutant(
        "power: a copy that is behind merges",
        "planner",
        " and not accuses(me, cut):",
        " and False:",
        "test_unclean.py::test_a_copy_that_is_behind_does_not_blame_the_first_that_returns",
    ),
    mutant(
        "power: a node that boots answers",
        "planner",
        "cluster.own.was_cut is None and",
        "False and",
        "test_unclean.py::test_a_node_says_nothing_before_it_knows_whether_it_lost_power_too",
    ),
)
