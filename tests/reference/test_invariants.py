"""The code cites invariants by the names of design/invariants.md."""

import re
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]


def test_every_cited_invariant_is_stated():
    stated = set(re.findall(r"^\| `([a-z-]+)` \|", (ROOT / "design/invariants.md").read_text(), re.MULTILINE))
    files = [
        file for folder in ("gluster_stack", "sidecar", "tests") for file in (ROOT / folder).rglob("*.py")
    ]
    cited = {name for file in files for name in re.findall(r"[Ii]nvariant\s+`([a-z-]+)`", file.read_text())}
    assert len(cited) > 10
    assert cited <= stated
