"""The real promtool: alerts over given series, queries that must parse."""

from __future__ import annotations

import json
import subprocess
import sys
from collections.abc import Iterable, Mapping
from pathlib import Path
from typing import Any

from gluster_stack.monitoring import rules
from lab.tools import promtool

Series = Mapping[str, str]
"""Values, one a minute, by the series' name and labels; in promtool's notation."""


def run(folder: Path, *words: str) -> str:
    """Returns promtool's output if it fails, otherwise an empty string."""
    program = promtool.ensure(lambda line: print(line, file=sys.stderr))
    done = subprocess.run([program, *words], cwd=folder, capture_output=True, text=True)
    return "" if done.returncode == 0 else done.stdout + done.stderr


def check_alerts(folder: Path, tests: Iterable[Mapping[str, Any]], namespace: str = "") -> str:
    """Runs `tests`, which are in promtool's format. The files are JSON, which is valid YAML."""
    (folder / "rules.yaml").write_text(json.dumps({"groups": [rules.group(namespace)]}))
    suite = {"rule_files": ["rules.yaml"], "evaluation_interval": "5m", "tests": [*tests]}
    (folder / "tests.yaml").write_text(json.dumps(suite))
    return run(folder, "test", "rules", "tests.yaml")


def series(given: Series) -> dict[str, Any]:
    return {
        "interval": "1m",
        "input_series": [{"series": name, "values": values} for name, values in given.items()],
    }


def values(by_minute: Mapping[int, float], minutes: int) -> str:
    """In promtool's notation. A series that a scrape no longer has is stale."""
    return " ".join(
        f"{by_minute[m]:g}" if m in by_minute else "stale" if m - 1 in by_minute else "_"
        for m in range(minutes)
    )
