"""The documents' means and headlines follow from all rows of the measured tables."""

import re
from statistics import geometric_mean

import pytest

from bench.comparison.workloads import ALL_PROGRAMS
from lab.paths import CHECKOUT

PERFORMANCE = (CHECKOUT / "docs/performance.md").read_text()
MEAN = "geometric mean : stock"


def tables(page, word):
    """Returns the cells of each table that has the word."""
    return [
        [line.strip("| ").split(" | ") for line in table.splitlines() if not line.startswith("|---")]
        for table in re.findall(r"(?:^\|.*\n)+", page, re.MULTILINE)
        if word in table
    ]


def ratios(table, system, base):
    head, *rows = table
    return {
        row[0]: float(row[head.index(system)].replace(",", ""))
        / float(row[head.index(base)].replace(",", ""))
        for row in rows
    }


def test_each_mean_counts_all_rows_of_its_table():
    averaged = tables(PERFORMANCE, MEAN)
    assert averaged
    for table in averaged:
        for system in table[0][1:]:
            rows = ratios(table, system, "stock")
            assert rows.pop(MEAN) == pytest.approx(geometric_mean(rows.values()), abs=0.01)


def test_the_readme_gives_the_mean_of_all_programs_on_the_default_stack():
    (table,) = tables(PERFORMANCE, "| the default stack |")
    (figure,) = re.findall(r"([\d.]+) times as fast", (CHECKOUT / "README.md").read_text())
    rows = ratios(table[:-1], "the default stack", "MooseFS with two copies")
    mean = geometric_mean(rows[program] for program in ALL_PROGRAMS)
    assert float(figure) == pytest.approx(mean, abs=0.01)  # the table's rates are rounded
