"""One dedicated lab for the whole run, and one stack that the tests take through its lifecycle.

The tests of a file run in order and depend on each other: one shrinks the cluster that another has grown.
Each names its starting state and fails at once if the cluster is not in it.

Power cuts here keep unsynced data, which by default could differ between the copies afterwards.
tests/integration/power_cuts/test_power.py shows what a real cut loses.
"""

from __future__ import annotations

import os
import secrets
import sys
from collections.abc import Generator, Iterator
from functools import partial
from pathlib import Path
from typing import Any

import pytest

from lab.cluster import Lab
from lab.control_plane import API_SERVER
from lab.settings import NAMESPACE
from tests.e2e.claims.teams import Team
from tests.e2e.clients import App, free_machines
from tests.e2e.harness import ROOT, STORAGE_CLASS, Stack, new_stack, prioritize, wait_for
from tests.isolation import FAILED
from tests.pulumi_costs import disable_logs

LAST = {"life": 1, "upgrade": 2, "install": 3}


class Shared:
    """The lab and the stack that the files take over from each other, unless a test has failed on them."""

    def __init__(self, folders: pytest.TempPathFactory) -> None:
        self.lab = Lab(Path(os.environ.get("LAB_STATE_E2E") or folders.mktemp("lab")))
        self.stack: Stack | None = None
        self.empty_objects = ""
        self._folders = folders

    def start(self) -> None:
        if self.stack is None:
            say = partial(print, file=sys.stderr, flush=True)
            self.lab.up(say)
            disable_logs(self.lab.paths.pulumi_home)
            if api_server := self.lab.registry.get(API_SERVER):
                prioritize(api_server.pid)
            if STORAGE_CLASS:
                self.lab.offer_classes(say)
            self.empty_objects = Stack(self.lab, ROOT).objects()
            self.stack = new_stack(self.lab, self._folders.mktemp("project"))

    def stop(self) -> None:
        self.stack = None
        self.lab.down()


@pytest.fixture(scope="package")  # an idle lab would slow the tests that follow
def shared(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Shared]:
    made = Shared(tmp_path_factory)
    yield made
    made.stop()


@pytest.fixture(scope="module")
def lab(shared: Shared, request: pytest.FixtureRequest) -> Iterator[Lab]:
    shared.start()
    yield shared.lab
    if FAILED in request.node.stash:
        shared.stop()


@pytest.fixture(scope="module")
def empty_objects(shared: Shared, lab: Lab) -> str:
    """What the cluster holds before the stack is brought up."""
    return shared.empty_objects


@pytest.fixture(scope="module")
def stack(shared: Shared, lab: Lab) -> Stack | None:
    return shared.stack


@pytest.fixture(scope="module")
def cluster(stack: Stack) -> Stack:
    """A cluster of two nodes, with free machines for the clients."""
    stack.set(nodeCount=2)
    stack.ensure_up()
    wait_for("the plan is settled", lambda: stack.settled() == "1,2")
    assert len(free_machines(stack)) >= 2, "two machines without a brick are needed"
    return stack


@pytest.fixture(scope="module")
def machine(cluster: Stack) -> int:
    """A machine that tests may drain. It runs neither the sample app nor the controller, whose clients
    stay."""
    wait_for("the sample app has a machine", lambda: cluster.ready(cluster.app_pod()))
    wait_for(
        "so has the controller", lambda: any(map(cluster.ready, cluster.pods("name=gluster-controller")))
    )
    homes = {cluster.machine(pod) for pod in (cluster.app_pod(), *cluster.pods("name=gluster-controller"))}
    return next(number for number in free_machines(cluster) if number not in homes)


@pytest.fixture
def apps(cluster: Stack) -> Iterator[Any]:
    made: list[App] = []

    def app(name: str, namespace: str = NAMESPACE) -> App:
        made.append(App(cluster, name, namespace))
        return made[-1]

    yield app
    for one in made:
        one.delete("--grace-period=1")


def _new_team(cluster):
    made = Team(cluster, f"team-{secrets.token_hex(3)}")
    cluster.kubectl("create", "namespace", made.namespace)
    wait_for("it has a service account", lambda: made.field("serviceaccount/default", ".metadata.name"))
    yield made
    made.leave()


@pytest.fixture
def team(cluster):
    yield from _new_team(cluster)


@pytest.fixture
def other_team(cluster):
    yield from _new_team(cluster)


def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    """`life` ends with a destroy, and `upgrade` and `install` begin with one. So they follow the tests that
    share a stack."""
    here = Path(__file__).parent
    places = [place for place, item in enumerate(items) if item.path.is_relative_to(here)]
    ordered = sorted((items[place] for place in places), key=lambda item: LAST.get(item.path.parent.name, 0))
    for place, item in zip(places, ordered, strict=True):
        items[place] = item


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(
    item: pytest.Function, call: pytest.CallInfo[None]
) -> Generator[None, pytest.TestReport, pytest.TestReport]:
    """Adds the cluster's state to a failure report, because the cluster is gone after the run."""
    report = yield
    stack = item.funcargs.get("stack")
    if report.failed and isinstance(stack, Stack):
        report.sections.append(("the cluster", stack.as_it_is()))
    return report
