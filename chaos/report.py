"""The results of a run, as JSON and as a page with the timeline. Pure."""

from __future__ import annotations

import json
from collections.abc import Mapping, Sequence
from dataclasses import asdict, dataclass, field
from xml.etree.ElementTree import Element

from gluster_sidecar.cli.page.html import Child, html, tag

from chaos.check import Checked
from chaos.journal import Event, pauses, succeeded
from chaos.lanes import CLUSTER, Happened
from chaos.linearizability import Judgement
from chaos.locker import overlaps
from chaos.loss_windows import Durability
from chaos.scan import TWICE
from chaos.states import State

STYLE = """
body { font: 15px system-ui, sans-serif; margin: 2em; max-width: 75em }
table { border-collapse: collapse } td, th { text-align: left; padding: .2em .8em .2em 0 }
.lane { position: relative; height: 1.6em; background: #8882; margin: .2em 0 }
.lane i { position: absolute; top: 0; bottom: 0; min-width: 3px; background: #c33 }
.lane i.heals { background: #e90; opacity: .5 } .lane i.pause { background: #36c }
.lane i.state { background: #3a54; border-left: 1px solid; overflow: hidden; font: 12px/2 system-ui }
.lane i.reduced { background: #e908 }
"""


@dataclass(frozen=True)
class WriterReport:
    name: str
    acknowledged: dict[str, int]
    acknowledged_at: tuple[float, ...]
    """The time of each acknowledged operation, in order."""
    failed: dict[str, int]
    pauses: tuple[tuple[float, float], ...]
    """The start and end of each period without an acknowledged operation."""
    findings: list[tuple[float, str]]
    """Promises that were not kept, with the time at which this was seen."""

    @staticmethod
    def of(name: str, events: Sequence[Event], checked: Checked, began: float) -> WriterReport:
        return WriterReport(
            name,
            dict(checked.acknowledged),
            tuple(event.at for event in events if succeeded(event)),
            dict(checked.failed),
            pauses(events, began, events[-1].at) if events else (),
            [(at, f"{one.kind}: {one.path}: {one.said}") for at, one in checked.findings],
        )


@dataclass(frozen=True)
class Report:
    """Times are seconds of the monotonic clock."""

    seed: str
    durability: Durability
    began: float
    until: float
    healthy_after: float | None
    """Seconds from the end of the last fault; None if that took too long."""
    faults: Sequence[Happened]
    writers: Sequence[WriterReport]
    shared: Judgement
    """The verdict on the names that several machines changed."""
    differences: tuple[str, ...] = ()
    """The output of `kubectl gluster scrub` if copies differ."""
    pending: tuple[str, ...] = ()
    """The steps that `pulumi preview` plans after the run."""
    states: tuple[State, ...] = ()
    """The leader and the copies in sync, as the sidecars reported them."""
    doubled: tuple[str, ...] = ()
    """The names that the volume's top folder lists twice."""
    logs: Mapping[str, str] = field(default_factory=dict)
    """The log of each client, by its name."""
    lock_tenures: list[tuple[float, float]] = field(default_factory=list)
    """See `locker.tenures`."""
    resting_files: int = 0
    """How many were compared."""
    damaged: tuple[str, ...] = ()
    """How they differ from what was written."""

    @property
    def unfinished(self) -> tuple[str, ...]:
        """The faults of the whole cluster that failed or were left out. Other faults may find their victim
        gone, but these begin on a healthy cluster."""
        return tuple(str(fault) for fault in self.faults if fault.lane == CLUSTER and fault.error)

    @property
    def broken(self) -> tuple[str, ...]:
        """One line for each promise to a client that was not kept."""
        return (
            *(
                f"{at - self.began:.0f} s, {one.name}: {said}"
                for one in self.writers
                for at, said in one.findings
            ),
            *(f"not linearizable: {line}" for line in self.shared.broken),
            *(f"/{name} is {TWICE}" for name in self.doubled),
            *self.damaged,
            *(f"{at - self.began:.0f} s: two machines hold the lock" for at in overlaps(self.lock_tenures)),
        )

    @property
    def well(self) -> bool:
        """Whether all promises were kept."""
        wrong = self.broken or self.differences or self.pending or self.unfinished
        return self.healthy_after is not None and not wrong

    def summary(self) -> str:
        injected = sum(not fault.error for fault in self.faults)
        count = sum(sum(writer.acknowledged.values()) for writer in self.writers)
        healed = (
            f"healthy {self.healthy_after:.0f} s after"
            if self.healthy_after is not None
            else "not healthy after"
        )
        copies = "copies differ" if self.differences else "no copies were seen to differ"
        resting = f"; {self.resting_files} resting files compared" if self.resting_files else ""
        return (
            f"{injected} faults, {count} acknowledged operations, {self.shared.rounds} rounds of"
            f" contenders, {len(self.broken)} broken promises; {copies}; {healed} the last fault;"
            f" seed {self.seed}, durability {self.durability}; {len(self.pending)} steps in the preview;"
            f" {len(self.lock_tenures)} grants of the lock{resting}"
        )


def as_json(report: Report) -> str:
    """Returns the report as JSON, without the logs and the HTML page about the shared names."""
    said = {"well": report.well, "summary": report.summary(), **asdict(report)}
    del said["logs"], said["shared"]["page"]
    return json.dumps(said, indent=2) + "\n"


def page(report: Report) -> str:
    style = Element("style")
    style.text = STYLE
    verdict = "All promises were kept" if report.well else "Promises were broken"
    body = tag(
        "body",
        tag("h1", verdict),
        tag("p", report.summary()),
        *_findings(report),
        tag("h2", "Timeline"),
        tag(
            "p",
            "Red: a fault. Orange: the recovery. Blue: a writer had no answer. The leader and the copies"
            " in sync are samples of `kubectl gluster status`; a gap means that it did not know.",
        ),
        *_lanes(report),
        tag("h2", "Faults"),
        _table(report),
    )
    head = tag("head", tag("meta", charset="utf-8"), tag("title", f"Chaos {report.seed}: {verdict}"), style)
    return f"<!doctype html>\n{html(tag('html', head, body, lang='en'))}\n"


def _findings(report: Report) -> list[Element]:
    sections = {
        "Broken promises": report.broken,
        "Copies differ": report.differences,
        "The run is incomplete": report.unfinished,
        "The preview is not empty": report.pending,
    }
    return [
        part
        for title, lines in sections.items()
        if lines
        for part in (tag("h2", title), tag("ul", *(tag("li", line) for line in lines)))
    ]


def _lanes(report: Report) -> list[Element]:
    def bar(since: float, until: float, title: str, kind: str = "", text: str = "") -> Element:
        total = max(report.until - report.began, 1e-3)
        left, width = (100 * (since - report.began) / total, 100 * (until - since) / total)
        return tag("i", text, title=title, class_=kind, style=f"left:{left:.2f}%;width:{width:.2f}%")

    found: dict[str, list[Child]] = {}
    for one in report.faults:
        bars = found.setdefault(one.lane, [])
        bars.append(bar(one.since, one.until, one.kind))
        if one.well is not None:
            bars.append(bar(one.until, one.well, f"after: {one.kind}", "heals"))
    for state in report.states:
        kind = "state reduced" if state.reduced else "state"
        found.setdefault(state.row, []).append(bar(state.since, state.until, state.said, kind, state.said))
    for writer in report.writers:
        found[f"{writer.name}, pauses"] = [
            bar(since, until, f"{until - since:.1f} s", "pause") for since, until in writer.pauses
        ]
    return [
        part for name, bars in found.items() for part in (tag("div", name), tag("div", *bars, class_="lane"))
    ]


def _table(report: Report) -> Element:
    names = ("at (s)", "lane", "fault", "lasted (s)", "then healed in (s)", "")
    rows = [
        (
            f"{one.since - report.began:.0f}",
            one.lane,
            one.kind,
            f"{one.until - one.since:.0f}",
            "" if one.well is None else f"{one.well - one.until:.0f}",
            one.error,
        )
        for one in report.faults
    ]
    return tag(
        "table",
        tag("tr", *(tag("th", name) for name in names)),
        *(tag("tr", *(tag("td", cell) for cell in row)) for row in rows),
    )
