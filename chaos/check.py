"""Checks that acknowledged changes survived, given a writer's log, the power losses and the files. Pure."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field

from chaos.compare import Comparison
from chaos.expected import Expected
from chaos.findings import Finding, Kind
from chaos.journal import Event, Looked, Tried
from chaos.loss_windows import Risk
from chaos.scan import Tree


@dataclass
class Checked:
    acknowledged: Counter[str] = field(default_factory=Counter)
    """Operations by kind."""
    failed: Counter[str] = field(default_factory=Counter)
    """Failed operations by error. They may or may not have taken effect."""
    findings: list[tuple[float, Finding]] = field(default_factory=list)
    """Each finding with the time at which it was observed."""


def check(events: Iterable[Event], risks: Sequence[Risk], found: Tree | None, at: float) -> Checked:
    """Replays a writer's events and compares each scan with the expected state.

    `found`: the folder's final contents at time `at`, with no operation in flight. None if the writer hangs,
    because a reader may hang too.
    """
    result, expected = Checked(), Expected()
    left = sorted(risks, key=lambda risk: risk.until)
    for event in events:
        while left and left[0].until <= (event.asked if isinstance(event, Tried) else event.at):
            expected.risk(left.pop(0))
        if isinstance(event, Looked):
            # An unreadable entry may become readable later, so only the final scan counts.
            seen = _compare(expected, event.found)
            result.findings += [(event.at, one) for one in seen if one.kind is not Kind.UNREADABLE]
        elif event.error:
            result.failed[event.error] += 1
            expected.failed(event.operation)
        else:
            result.acknowledged[event.operation.kind] += 1
            expected.acknowledged(event.operation, event.asked, event.at)
    for risk in left:
        expected.risk(risk)
    if found is None:
        result.findings.append((at, Finding(Kind.HUNG, "/", "an operation has no answer")))
    else:
        result.findings += [(at, one) for one in _compare(expected, found)]
    return result


def _compare(expected: Expected, found: Tree) -> list[Finding]:
    comparison = Comparison(expected, found)
    findings = comparison.run()
    comparison.adopt()
    expected.scanned(partial=any(one.kind is Kind.UNREADABLE for one in findings))
    return findings
