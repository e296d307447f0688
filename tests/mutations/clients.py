"""Mistakes of the CSI driver."""

from __future__ import annotations

from typing import Final

from tests.mutations.mutant import SIDECAR, Mutant, mutant

CLIENTS: Final = (
    mutant(
        "a file system that hangs is asked by one process",
        "system/filesystem",
        "holds=[held])",
        "holds=[])",
        "system/test_filesystem.py::test_a_hung_file_system_is_probed_by_one_process_only",
    ),
    Mutant(
        "a place is given back when the wait is over",
        f"{SIDECAR}/csi/call_limits.py",
        "            self._free.release()",
        "            pass",
        "sidecar/csi/test_call_limits.py::test_a_call_waits_long_while_there_are_workers_to_spare",
    ),
    Mutant(
        "no second client beside one that does not end",
        f"{SIDECAR}/csi/holder/fuse_client.py",
        "self._left = None if _killed(process) else process",
        "_killed(process)",
        "sidecar/csi/test_fuse_client.py::test_no_second_client_is_started_beside_one_that_does_not_end",
    ),
    Mutant(
        "an odd entry of the record is kept as it is",
        f"{SIDECAR}/csi/target_store.py",
        "json.dump({**aside, **",
        "json.dump({**",
        "sidecar/csi/test_target_store.py::test_an_entry_that_does_not_parse_is_set_aside_and_the_others_go_on",
    ),
    Mutant(
        "clients are spread over those that serve",
        f"{SIDECAR}/csi/holder/hosts_file.py",
        "self._lot.sample(nodes, min(len(nodes), MOST_ASKED - 1))",
        "nodes[: MOST_ASKED - 1]",
        "sidecar/csi/test_hosts_file.py::test_clients_contact_few_of_a_thousand_members_and_spread_the_load",
    ),
    Mutant(
        "a mount that a container hangs on stays",
        f"{SIDECAR}/csi/holder/mount_stack.py",
        "or one.shared in followed]",
        "]",
        "sidecar/csi/test_mount_stack.py::test_the_lowest_mount_and_mounts_with_followers_are_kept",
    ),
)
"""Of the clients' side: what hangs, grows or does not parse."""
