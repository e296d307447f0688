"""What a scheduled scrub runs on the nodes, and where its result goes."""

from __future__ import annotations

import json
from typing import Any
from unittest.mock import Mock

import pytest
from gluster_sidecar.cli import scheduled
from gluster_sidecar.cli.commands.scrub.repair import Repair
from gluster_sidecar.codec import encode
from gluster_sidecar.common.kube import parse
from gluster_sidecar.common.kube.access import InPod
from gluster_sidecar.common.model import Cluster
from gluster_sidecar.contract import DIFFERENCES_ANNOTATION, SCRUBBED_ANNOTATION
from gluster_sidecar.contract.scrub import IDLE
from gluster_sidecar.contract.tools import INVENTORY, module_command
from gluster_sidecar.errors import ApiError
from gluster_sidecar.storage_node.report.trouble import Kind, by_kind
from gluster_sidecar.storage_node.tools.inventory import InventoryEntry, InventoryPage

from tests.sidecar.cli.fakes import VIEW

GOOD = InventoryEntry("/f", entry="file", contents="good")


def scrub(on_node_4: InventoryEntry | None) -> tuple[scheduled.Result, Any]:
    """Returns the result and the patch of the status object. None stands for a node that does not answer."""

    def execute(pod: str, container: str, command: tuple[str, ...], seconds: float, stdin: str) -> str:
        assert not stdin, "the policy allows none"
        assert command[:-2] == module_command(INVENTORY, *IDLE), "the policy allows nothing else"
        assert json.loads(command[-1])["rate"] == 7
        if held := on_node_4 if "/gluster-4" in pod else GOOD:
            return json.dumps(encode(InventoryPage((held,))))
        raise ApiError("no answer")

    api = Mock(execute=execute)
    repair = Repair(InPod("default", api, may_execute=True), VIEW, wait=lambda seconds: None, details=False)
    return scheduled.scrub(repair, 7, print), api.merge.call_args and api.merge.call_args.args[1]


def test_a_difference_needs_an_operator() -> None:
    result, patch = scrub(InventoryEntry("/f", entry="file", contents="bad"))
    assert result == (1, "scrub_found_differences", "the copies of 1 entry differ")
    notes, _ = parse.notes(patch)
    assert notes.scrubbed is None
    cluster = Cluster(
        at=VIEW.at,
        me=1,
        namespace="default",
        pods=(),
        members={},
        plan=None,
        pool=None,
        notes=notes,
        holds_lease=True,
    )
    assert [trouble.kind for trouble in by_kind(cluster)] == [Kind.DIFFERENCES]


@pytest.mark.parametrize("held", [GOOD, InventoryEntry("/f", entry="file", contents="old", marked=True)])
def test_a_complete_scrub_clears_the_report_but_is_clean_only_without_heals(held: InventoryEntry) -> None:
    result, patch = scrub(held)
    assert result[:2] == (0, "scrub_completed")
    marks = patch["metadata"]["annotations"]
    assert marks[DIFFERENCES_ANNOTATION] is None
    assert (SCRUBBED_ANNOTATION in marks) is not held.marked


def test_an_incomplete_scrub_fails_and_keeps_earlier_results() -> None:
    result, patch = scrub(None)
    assert (result[:2], patch) == ((2, "scrub_incomplete"), None)
