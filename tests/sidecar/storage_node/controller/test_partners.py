"""A node becomes Ready beside a copy of the first release, which never reports on it."""

from __future__ import annotations

import threading
import xml.etree.ElementTree as ET
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any

import pytest
from gluster_sidecar.common.model import Blame, Cluster
from gluster_sidecar.errors import ActionError
from gluster_sidecar.storage_node.controller.observe.local import OwnNode
from gluster_sidecar.storage_node.controller.observe.partners import PAUSE_SECONDS, OlderPartners

from tests.sidecar.storage_node.controller.observations import PROCESS, well
from tests.sidecar.world import brick

RECORDED = Path(__file__).parents[2] / "recorded" / "glusterfs-11.1"
CLEAR, SECOND_DOWN = "heal-summary.xml", "heal-brick-down.xml"
"""In the second answer, the first brick has five entries to heal."""


@dataclass
class Node:
    """A sidecar whose glusterd gives a recorded answer to `heal info`, once the test lets it."""

    answer: str
    now: float = 0.0
    asked: int = 0
    may_answer: threading.Event = field(default_factory=threading.Event)
    workers: list[threading.Thread] = field(default_factory=list)

    def __post_init__(self) -> None:
        glusterd: Any = self
        self.own = OwnNode("/data", partners=OlderPartners(glusterd, lambda: self.now))

    def ask(self, *words: str, seconds: int) -> ET.Element:
        assert words == ("volume", "heal", "data", "info", "summary")
        self.asked += 1
        self.may_answer.wait()
        if not self.answer:
            raise ActionError("timed out")
        return ET.parse(RECORDED / self.answer).getroot()

    def query(self, cluster: Cluster) -> None:
        """Observes before and after the pause, which begins a query if the sidecar wants one."""
        before = set(threading.enumerate())
        self.own.behind(cluster)
        self.now += PAUSE_SECONDS
        self.own.behind(cluster)
        self.workers += set(threading.enumerate()) - before

    def finish(self) -> None:
        self.may_answer.set()
        for worker in self.workers:
            worker.join()

    def behind(self, cluster: Cluster) -> int | None:
        self.query(cluster)
        self.finish()
        return self.own.behind(cluster)


def beside(me: int = 1, *, template: str | None = None, process: str = PROCESS, **report: Any) -> Cluster:
    """Node `me` of the first set, whose partner has not reported on it unless `report` says so."""
    cluster, other = well(me), 3 - me
    partner = replace(cluster.members[other], **{"blames": {}, "earlier": None, **report})
    pods = [
        replace(pod, template=template) if template and pod.node == other else pod for pod in cluster.pods
    ]
    own = replace(cluster.own, processes={"/data/brick": process})
    return replace(cluster, members={**cluster.members, other: partner}, pods=tuple(pods), own=own)


@pytest.mark.parametrize(
    ("answer", "me", "behind"),
    [(CLEAR, 1, 0), (SECOND_DOWN, 2, 5), (SECOND_DOWN, 1, None), ("", 1, None)],
    ids=["nothing waits", "entries wait", "the partner is down", "glusterd does not answer"],
)
def test_glusterd_answers_for_an_old_partner(answer: str, me: int, behind: int | None) -> None:
    node = Node(answer)
    assert node.behind(beside(me)) == behind
    assert bool(node.own.caught_up) is (behind == 0)


def test_it_asks_again_until_the_brick_is_in_sync_and_then_no_more() -> None:
    node = Node(SECOND_DOWN)
    assert node.behind(beside(2)) == 5
    node.answer = CLEAR
    assert [node.behind(beside(2)) for _ in range(3)] == [0, 0, 0]
    assert node.asked == 2


def test_a_partner_that_was_rolled_back_is_known_by_its_template() -> None:
    assert Node(CLEAR).behind(beside(template="older", earlier=frozenset())) == 0


def test_a_partner_of_this_release_must_report_itself() -> None:
    node = Node(CLEAR)
    assert node.behind(beside(earlier=frozenset())) is None
    assert node.asked == 0


@pytest.mark.parametrize(
    "meanwhile",
    [beside(process="99.5000"), beside(blames={brick(1): Blame(PROCESS, blamed=True)})],
    ids=["the brick restarted", "the partner blamed it"],
)
def test_an_answer_that_was_overtaken_clears_nothing(meanwhile: Cluster) -> None:
    node = Node(CLEAR)
    node.query(beside())
    node.own.behind(meanwhile)
    node.finish()
    assert node.asked == 1
    assert node.own.behind(replace(beside(), own=meanwhile.own)) is None
