"""The comparison's Markdown tables. Pure."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping, Sequence
from statistics import geometric_mean

from bench.comparison.systems import OURS, RELEASED, STOCK

Found = Mapping[str, Mapping[str, float]]
"""Operations a second, by system and row."""


def markdown(head: Sequence[str], rows: Iterable[Sequence[str]]) -> str:
    """Ends with an empty line, which separates it from what follows."""
    lines = [f"| {' | '.join(cells)} |" for cells in (head, *rows)]
    lines.insert(1, "|---" * len(head) + "|")
    return "\n".join(lines) + "\n"


def mean_ratio(found: Found, system: str, base: str, rows: Collection[str]) -> float:
    return geometric_mean(found[system][row] / found[base][row] for row in rows)


def others(found: Found) -> list[str]:
    return [system for system in found if system not in (OURS, RELEASED)]


def best_other(found: Found, rows: Collection[str]) -> str:
    """Returns the one system with the best geometric mean."""
    return max(others(found), key=lambda system: mean_ratio(found, system, STOCK, rows))


def rates(unit: str, found: Found, rows: Collection[str]) -> str:
    """Each system's rates, ours relative to some, and the geometric means of all rows."""
    bases = {system: [system] for system in (RELEASED, STOCK) if system in found}
    if len(others(found)) > 1:
        bases["best other"] = others(found)

    def line(label: str, values: Mapping[str, float], decimals: int) -> list[str]:
        ratios = (values[OURS] / max(values[system] for system in base) for base in bases.values())
        cells = (f"{value:,.{decimals}f}" for value in values.values())
        return [label, *cells, *(f"{ratio:.2f}" for ratio in ratios)]

    body = [line(row, {system: own[row] for system, own in found.items()}, 0) for row in rows]
    means = {system: mean_ratio(found, system, STOCK, rows) for system in found}
    body.append(line(f"geometric mean : {STOCK}", means, 2))
    return markdown([unit, *found, *(f"{OURS} : {name}" for name in bases)], body)


def by_layout(unit: str, found: Mapping[str, Found], rows: Iterable[str], decimals: int) -> str:
    """One column for each layout and system."""
    columns = {
        f"{layout}, {system}": own for layout, systems in found.items() for system, own in systems.items()
    }
    body = ([row, *(f"{own[row]:,.{decimals}f}" for own in columns.values())] for row in rows)
    return markdown([unit, *columns], body)
