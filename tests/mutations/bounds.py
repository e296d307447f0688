"""Mistakes that show only in a large pool, or after a long time."""

from __future__ import annotations

from typing import Final

from tests.mutations.mutant import mutant

BOUNDS: Final = (
    mutant(
        "bounds: all list again at once",
        "kube/informer",
        " * self._jitter.uniform(0.5, 1.5)",
        "",
        "kube/test_informer.py::test_retries_after_an_error_event_have_jitter",
    ),
    mutant(
        "bounds: trouble without a limit",
        "report",
        "MOST_TROUBLE: Final = 12_000",
        "MOST_TROUBLE: Final = 999_000",
        "planner/test_bounds.py::test_objects_stay_small_with_a_thousand_unhealthy_nodes",
    ),
    mutant(
        "bounds: every node is an endpoint",
        "report",
        "len(found) == MOST_ENDPOINTS",
        "False",
        "planner/test_bounds.py::test_objects_stay_small_with_a_thousand_unhealthy_nodes",
    ),
    mutant(
        "bounds: lists are written out",
        "contract",
        "PLAIN: Final = 16",
        "PLAIN: Final = 9999",
        "planner/test_bounds.py::test_objects_stay_small_with_a_thousand_unhealthy_nodes",
    ),
    mutant(
        "bounds: a path is left out though it differs",
        "contract",
        " and rest == above",
        "",
        "planner/test_bounds.py::test_short_lists_round_trip",
    ),
    mutant(
        "bounds: a range of any length",
        "contract",
        "MOST_NODES - len(found)",
        "MOST_NODES * 99",
        "planner/test_bounds.py::test_an_invalid_range_is_ignored_and_reported",
    ),
    mutant(
        "bounds: a changed object is not parsed again",
        "controller/observe/cache",
        " or not all(map(is_, arguments, self._last[0]))",
        "",
        "planner/test_bounds.py::test_only_what_has_changed_is_parsed_again",
    ),
    mutant(
        "bounds: all are probed in one cycle",
        "planner",
        "[:MOST_PROBES]",
        "",
        "planner/test_bounds.py::test_one_cycle_invites_few_nodes_and_the_volume_waits_for_all",
    ),
    mutant(
        "bounds: replaced bricks are noted for ever",
        "planner",
        " - set(by_age[:-MOST_REPLACED])",
        "",
        "planner/test_bounds.py::test_the_oldest_replaced_bricks_of_a_node_are_forgotten",
    ),
    mutant(
        "bounds: lines of the hosts file move",
        "system/hosts",
        "line.ljust(width - 1)",
        "line",
        "system/test_hosts.py::test_a_concurrent_reader_misses_no_name",
    ),
    mutant(
        "bounds: a lost end mark takes other lines along",
        "system/hosts",
        " and (line_is == _FREE or node_of_host(name) is not None)",
        "",
        "system/test_hosts.py::test_a_missing_end_mark_costs_no_other_line",
    ),
    mutant(
        "bounds: lines of the hosts file are not reused",
        "system/hosts",
        'next(new, "")',
        '""',
        "system/test_hosts.py::test_node_turnover_does_not_grow_the_hosts_file",
    ),
    mutant(
        "bounds: the authority is read once",
        "kube/client",
        "text and text == self._trusted",
        "self._trusted",
        "kube/test_client.py::test_an_authority_that_was_rotated_is_read_again",
    ),
    mutant(
        "bounds: a thread ends unseen",
        "system/threads",
        "os._exit(1)",
        "pass",
        "system/test_threads.py::test_a_thread_that_fails_ends_the_process",
    ),
    mutant(
        "bounds: a clock that stops with the machine",
        "controller/loop",
        "= clock.now",
        "= time.monotonic",
        "system/test_threads.py::test_a_lease_runs_out_while_the_machine_is_suspended",
    ),
)
