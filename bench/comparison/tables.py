"""The comparison's Markdown tables. Pure."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping, Sequence
from statistics import geometric_mean

from bench.comparison.systems import OURS, STOCK

Found = Mapping[str, Mapping[str, float]]
"""Operations a second, by system and row."""


def markdown(head: Sequence[str], rows: Iterable[Sequence[str]]) -> str:
    """Ends with an empty line, which separates it from what follows."""
    lines = [f"| {' | '.join(cells)} |" for cells in (head, *rows)]
    lines.insert(1, "|---" * len(head) + "|")
    return "\n".join(lines) + "\n"


def mean_ratio(found: Found, system: str, base: str, rows: Collection[str]) -> float:
    return geometric_mean(found[system][row] / found[base][row] for row in rows)


def rates(unit: str, found: Found, rows: Collection[str]) -> str:
    """Each system's rates, with ours relative to stock and to the best other, and the geometric means."""
    others = [system for system in found if system != OURS]
    with_best = len(others) > 1
    body = []
    for row in rows:
        bases = [found[STOCK][row], *([max(found[other][row] for other in others)] if with_best else [])]
        ratios = [f"{found[OURS][row] / base:.2f}" for base in bases]
        body.append([row, *(f"{own[row]:,.0f}" for own in found.values()), *ratios])
    means = {system: mean_ratio(found, system, STOCK, rows) for system in found}
    bases = [1.0, *([max(means[other] for other in others)] if with_best else [])]
    last = [*means.values(), *(means[OURS] / base for base in bases)]
    body.append([f"geometric mean : {STOCK}", *(f"{mean:.2f}" for mean in last)])
    return markdown(
        [unit, *found, f"{OURS} : {STOCK}", *([f"{OURS} : best other"] if with_best else [])], body
    )


def by_layout(unit: str, found: Mapping[str, Found], rows: Iterable[str], decimals: int) -> str:
    """One column for each layout and system."""
    columns = {
        f"{layout}, {system}": own for layout, systems in found.items() for system, own in systems.items()
    }
    body = ([row, *(f"{own[row]:,.{decimals}f}" for own in columns.values())] for row in rows)
    return markdown([unit, *columns], body)
