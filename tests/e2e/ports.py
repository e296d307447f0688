"""Compares the ports in docs/security.md with the ports that our containers listen on."""

from __future__ import annotations

import re
from pathlib import Path

from tests.e2e.harness import ROOT, Stack

PAGE = ROOT / "docs/security.md"
SCRIPT = Path(__file__).with_name("listeners.py")
_ROW = re.compile(r"^\| (\d+)(?: to (\d+))? \| `(\w+)`[^|]*\| all of ", re.M)


def documented(container: str) -> list[range]:
    """Returns the documented TCP ports on which the container listens on all addresses."""
    rows = [match.groups() for match in _ROW.finditer(PAGE.read_text())]
    return [range(int(first), int(last or first) + 1) for first, last, name in rows if name == container]


def wrong(container: str, listening: str) -> list[str]:
    """Returns the differences between the table and the output of `listeners.py` in that container."""
    rows = documented(container)
    known = {f"tcp all {port}" for row in rows for port in row}
    found = listening.splitlines()
    unused = [row for row in rows if not any(f"tcp all {port}" in found for port in row)]
    return [
        *(
            f"{container} listens on {line}, and the table does not say so"
            for line in found
            if line not in known
        ),
        *(f"{container} does not listen on {row[0]}, and the table says so" for row in unused),
    ]


def listening(stack: Stack, pod: str, container: str) -> str:
    return stack.kubectl("exec", pod, "-c", container, "--", "python3", "-c", SCRIPT.read_text())
