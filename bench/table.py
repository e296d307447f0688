"""Runs several variants in turn and tabulates their ratios to the first."""

from __future__ import annotations

import sys
from collections.abc import Callable, Mapping, Sequence
from statistics import median

Rates = Mapping[str, float]


def in_turn(rounds: int, variants: Mapping[str, Callable[[], Rates]]) -> dict[str, dict[str, float]]:
    """Returns the median rate of each operation by variant. The order is reversed every round, so that
    background load and leftovers of the previous run do not always affect the same variant."""
    seen: dict[str, list[Rates]] = {name: [] for name in variants}
    for number in range(rounds):
        for name in list(variants)[:: -1 if number % 2 else 1]:
            print(f"bench: round {number + 1} of {rounds}: {name}", file=sys.stderr)
            seen[name].append(variants[name]())
    return {name: {what: median(r[what] for r in found) for what in found[0]} for name, found in seen.items()}


def lines(unit: str, scale: float, found: Mapping[str, Rates]) -> Sequence[str]:
    """A Markdown table: the first variant's rates in `unit`, then each other's ratio to it."""
    first, *others = found
    rows = [
        f"| {unit} | {first} | " + " | ".join(f"{name} : {first}" for name in others) + " |",
        "|---" * (2 + len(others)) + "|",
    ]
    for what, rate in found[first].items():
        ratios = [f"{found[name][what] / rate:.2f}" for name in others]
        rows.append(f"| {what} | {rate / scale:,.0f} | " + " | ".join(ratios) + " |")
    return rows
