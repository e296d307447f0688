"""Sums up runs by kind of fault, as a Markdown table: `python -m chaos.table build/chaos/*.json`."""

from __future__ import annotations

import argparse
import json
from collections import Counter, defaultdict
from collections.abc import Mapping, Sequence
from pathlib import Path
from statistics import median
from typing import Any

HEADER = (
    "fault",
    "count",
    "pause (s): median, worst",
    "recovery (s): median, worst",
    "acknowledged meanwhile",
)


def table(runs: Sequence[Mapping[str, Any]]) -> str:
    """Takes the JSON of `report.as_json`. The start of a pause and an acknowledged operation count for each
    fault that lasted or was recovering at that time. Faults that could not be injected do not count."""
    pauses, recoveries = defaultdict[str, list[float]](list), defaultdict[str, list[float]](list)
    acknowledged = Counter[str]()
    for run in runs:
        paused = [pause for writer in run["writers"] for pause in writer["pauses"]]
        answers = [at for writer in run["writers"] for at in writer["acknowledged_at"]]
        for fault in run["faults"]:
            if fault["error"]:
                continue
            kind, start, end = fault["kind"], fault["since"], fault["well"] or run["until"]
            pauses[kind].append(
                max((until - since for since, until in paused if start <= since <= end), default=0)
            )
            recoveries[kind].append(end - fault["until"])
            acknowledged[kind] += sum(start <= at <= end for at in answers)
    rows = [
        (
            kind,
            str(len(pauses[kind])),
            _spread(pauses[kind]),
            _spread(recoveries[kind]),
            f"{acknowledged[kind]:,}",
        )
        for kind in sorted(pauses, key=str.lower)
    ]
    lines = [f"| {' | '.join(row)} |" for row in (HEADER, ["---"] * len(HEADER), *rows)]
    return "\n".join([*lines, "", *(f"- {run['summary']}" for run in runs)])


def _spread(seconds: Sequence[float]) -> str:
    return f"{median(seconds):.0f}, {max(seconds):.0f}"


def main() -> None:
    parser = argparse.ArgumentParser(prog="chaos.table", description=__doc__)
    parser.add_argument("reports", nargs="+", type=Path)
    try:
        print(table([json.loads(file.read_text()) for file in parser.parse_args().reports]))
    except (OSError, ValueError, KeyError) as error:
        parser.error(f"cannot read a report ({error}): name JSON files that `make chaos` wrote")


if __name__ == "__main__":
    main()
