"""Generated pages match the code, and links resolve."""

from __future__ import annotations

import re
from pathlib import Path

import pytest
from gluster_sidecar.storage_node.report.trouble import Kind

from gluster_stack.monitoring.alerts import ALERTS
from reference.pages import ROOT, pages

FOLDERS = ["docs", "examples", "design", "chaos", "lab/standins", "sidecar", "tests"]
WRITTEN = sorted(
    [
        *ROOT.glob("*.md"),
        ROOT / "lab/README.md",
        *(p for name in FOLDERS for p in (ROOT / name).rglob("*.md")),
    ]
)


def test_generated_pages_match_the_code() -> None:
    late = [name for name, text in pages().items() if _text(ROOT / name) != text]
    assert late == [], "run `make reference`"
    made = {ROOT / name for name in pages()}
    assert set((ROOT / "docs/reference").iterdir()) <= made, "nothing makes these any more: delete them"


def _text(path: Path) -> str:
    return path.read_text() if path.exists() else ""


def test_every_name_is_explained() -> None:
    for name, text in pages().items():
        assert not re.findall(r"^\|.*\|\s+\|$", text, re.M), name


def test_every_alert_has_a_runbook_and_the_other_way_round() -> None:
    books = {path.stem: path.read_text() for path in (ROOT / "docs/runbooks").glob("*.md")}
    assert books.keys() == {alert.name for alert in ALERTS}
    for name, text in books.items():
        assert text.startswith(f"# {name}\n")
        assert "\n## What to do\n" in text, name


def test_the_runbook_for_decisions_has_every_kind_of_trouble_without_an_alert_of_its_own() -> None:
    (alert,) = (alert for alert in ALERTS if alert.name == "GlusterNeedsOperator")
    (left_out,) = re.findall(r'kind!~"([^"]+)"', alert.expression)
    listed = re.findall(r"^\| `(\w+)`", (ROOT / f"docs/runbooks/{alert.name}.md").read_text(), re.M)
    assert {*listed, *left_out.split("|")} == {*Kind}


@pytest.mark.parametrize("page", WRITTEN, ids=lambda path: str(path.relative_to(ROOT)))
def test_links_lead_to_a_page_and_its_heading(page: Path) -> None:
    for link in re.findall(r"\]\(([^)]+)\)", page.read_text()):
        name, _, heading = link.partition("#")
        if "://" in name:
            continue
        target = (page.parent / name).resolve() if name else page
        assert target.exists(), link
        if heading:
            assert heading in _anchors(target.read_text()), link


def test_the_index_lists_every_task() -> None:
    listed = re.findall(r"\(how-to/([^)#]+)", (ROOT / "docs/README.md").read_text())
    assert set(listed) == {path.name for path in (ROOT / "docs/how-to").iterdir()}


def test_pages_that_the_product_names_exist() -> None:
    code = [*ROOT.glob("gluster_stack/**/*.py"), *ROOT.glob("sidecar/gluster_sidecar/**/*.py")]
    for path in (ROOT / "Pulumi.yaml", *code):
        for name, heading in re.findall(r"\b(docs/[\w/-]+\.md)(?:#([\w-]+))?", path.read_text()):
            assert (ROOT / name).exists(), path
            assert not heading or heading in _anchors((ROOT / name).read_text()), path


def test_the_tests_that_the_guarantees_name_exist() -> None:
    named = re.findall(r"`(\w+/[\w/.]+)`", (ROOT / "docs/guarantees.md").read_text())
    assert named
    assert [name for name in named if not (ROOT / "tests" / name).exists()] == []


def _anchors(text: str) -> set[str]:
    """Returns the anchors that Markdown viewers derive from the headings."""
    heads = re.findall(r"^#+ (.+)$", text, re.M)
    return {re.sub(r"[^\w\- ]", "", head.lower()).replace(" ", "-") for head in heads}
