"""How a seed determines the faults, and how faults may overlap."""

from __future__ import annotations

import itertools
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager
from threading import Event

import pytest

from chaos import faults, lanes
from chaos.lanes import Happened, Runner
from chaos.loss_windows import End, Ended
from chaos.run import ends
from chaos.schedule import KINDS, Lane, Planned, planned, selected
from lab.errors import LabError


@pytest.mark.parametrize("lane", Lane)
def test_a_seed_determines_the_faults_and_every_kind_occurs(lane: Lane) -> None:
    count = len(KINDS[lane])
    first = list(itertools.islice(planned(lane, "7"), 2 * count))
    assert first == list(itertools.islice(planned(lane, "7"), 2 * count))
    assert first != list(itertools.islice(planned(lane, "8"), 2 * count))
    assert {plan.kind for plan in first[:count]} == {plan.kind for plan in first[count:]} == set(KINDS[lane])


def test_a_selection_leaves_out_all_other_faults() -> None:
    only = selected("power of a copy,")
    kinds = {plan.kind for plan in itertools.islice(planned(Lane.SET, "7", only), 20)}
    assert kinds == {"power of a copy", "power of a copy, soft"}
    assert next(planned(Lane.CONTROL, "7", only), None) is None
    assert len(selected("")) == sum(map(len, KINDS.values()))
    with pytest.raises(ValueError, match=r"no fault begins with 'pover'.* power,"):
        selected("disk, pover")


def test_every_kind_of_fault_can_be_injected() -> None:
    assert set(KINDS[Lane.SET]) == set(faults.OF_SET)
    assert {*KINDS[Lane.CLIENT], *KINDS[Lane.CONTROL]} == set(faults.OF_MACHINE)
    of_cluster = {faults.BLACKOUT, faults.IN_SHRINK, faults.IN_GROWTH}
    assert set(faults.ENDS) - of_cluster < {*faults.OF_SET, *faults.OF_MACHINE}


def plans(*kinds: str, hold: float = 0) -> Iterator[Planned]:
    return iter([Planned(kind, 0, 0, hold) for kind in kinds])


def told(log: list[str]) -> Callable[[Planned], AbstractContextManager[None]]:
    """Returns faults that log their start and end. The fault named `impossible` fails to start."""

    @contextmanager
    def deed(plan: Planned) -> Iterator[None]:
        if plan.kind == "impossible":
            raise LabError("no such machine")
        log.append(f"{plan.kind} begins")
        try:
            yield
        finally:
            log.append(f"{plan.kind} ends")

    return deed


def test_a_fault_starts_only_after_recovery_from_the_previous_one(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(lanes, "LOOK_SECONDS", 0)
    log = list[str]()

    def well(last: float) -> bool:
        """Returns True from the second check in a row."""
        log.append("looks")
        return log[-2:] == ["looks", "looks"]

    runner = Runner("set 1", plans("one", "impossible", "two"), told(log), well)
    runner.run(Event())
    looks = ["looks"] * 3  # two until it has recovered, and one after the rest
    assert log == [*looks, "one begins", "one ends", *looks, "looks", "looks", "two begins", "two ends"]
    assert [one.error for one in runner.happened] == ["", "no such machine", ""]
    assert [one.well is not None for one in runner.happened] == [True, True, False]


def test_a_fault_ends_with_the_run_and_no_other_begins() -> None:
    log, over = list[str](), Event()

    @contextmanager
    def deed(plan: Planned) -> Iterator[None]:
        with told(log)(plan):
            over.set()
            yield

    Runner("set 1", plans("one", "two", hold=600), deed, lambda _: True).run(over)
    assert log == ["one begins", "one ends"]


def test_a_mistake_in_one_lane_ends_the_faults_of_all() -> None:
    log, begun = list[str](), Event()

    @contextmanager
    def long(plan: Planned) -> Iterator[None]:
        with told(log)(plan):
            begun.set()
            yield

    def broken(_: Planned) -> AbstractContextManager[None]:
        begun.wait()
        raise RuntimeError("a mistake")

    runners = [
        Runner(name, plans(name, hold=600), deed, lambda _: True)
        for name, deed in (("a", long), ("b", broken))
    ]
    with pytest.raises(RuntimeError, match="a mistake"):
        lanes.run(runners, 600)
    assert log == ["a begins", "a ends"]


def test_only_some_faults_lose_data_in_memory() -> None:
    happened = [
        Happened("set 1", "power of a copy", 1, 2, 9),
        Happened("set 1", "power of a copy, soft", 11, 12, 19),
        Happened("chaos-writer-5", "client killed", 21, 22, 29),
    ]
    copy, client = ends(happened)
    assert copy == Ended(1, 2, End.COPY, "set 1")
    assert client == Ended(21, 22, End.CLIENT, "chaos-writer-5")
