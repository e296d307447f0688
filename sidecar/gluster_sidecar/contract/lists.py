"""Lists of nodes and bricks that stay short in a pool of a thousand nodes. Pure.

Up to `PLAIN` items are written in full, for people and earlier releases. To an earlier release a shortened
list names nothing. So only lists of what is known to be healthy may be shortened.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from functools import lru_cache
from itertools import groupby
from typing import Final

from .formats import format_brick, format_nodes

PLAIN: Final = 16
MOST_NODES: Final = 10_000
"""The limit for one list, because anybody can write `1-9999999999` into an object."""
_BRICK: Final = re.compile(r"gluster-([1-9][0-9]*)(\..*)")
_BRICKS: Final = re.compile(r"gluster-\[([0-9,-]+)\](\..*)")
_DITTO: Final = re.compile(r"(\S+ gluster-[0-9]+)(\.\S*)?( \S+)")


@lru_cache(maxsize=4)
def format_ranges(nodes: frozenset[int]) -> str:
    """
    >>> format_ranges(frozenset({1, 2, 3})), format_ranges(frozenset({*range(1, 999), 1000}))
    ('1,2,3', '1-998,1000')
    """
    if len(nodes) <= PLAIN:
        return format_nodes(nodes)
    runs = ([node for _, node in run] for _, run in groupby(enumerate(sorted(nodes)), lambda p: p[1] - p[0]))
    return ",".join(f"{run[0]}-{run[-1]}" if run[1:] else str(run[0]) for run in runs)


@lru_cache(maxsize=16)  # all members report the same list, and then share one set
def parse_ranges(text: str) -> frozenset[int]:
    """The reverse of `format_ranges`. Raises ValueError for anything else."""
    found = list[int]()
    for part in filter(None, text.split(",")):
        first, dash, last = part.partition("-")
        low, high = int(first), int(last if dash else first)
        if not 0 <= high - low < MOST_NODES - len(found):
            raise ValueError(f"{part} is no range of nodes")
        found += range(low, high + 1)
    return frozenset(found)


def format_bricks(bricks: Iterable[str]) -> str:
    """Joins bricks (`host:path`) with spaces. Uses ranges if many differ only in the node number.

    >>> format_bricks(["gluster-7.ns:/other", *(f"gluster-{n}.ns:/brick" for n in range(1, 101))])
    'gluster-7.ns:/other gluster-[1-100].ns:/brick'
    """
    words, alike = list[str](), dict[str, set[int]]()
    for brick in bricks:
        if match := _BRICK.fullmatch(brick):
            alike.setdefault(match[2], set()).add(int(match[1]))
        else:
            words.append(brick)
    for rest, nodes in alike.items():
        numbers = map(str, nodes) if len(nodes) <= PLAIN else [f"[{format_ranges(frozenset(nodes))}]"]
        words += (f"gluster-{number}{rest}" for number in numbers)
    return " ".join(sorted(words))


@lru_cache(maxsize=4)
def parse_bricks(text: str) -> frozenset[str]:
    """The reverse of `format_bricks`. Raises ValueError for an invalid range or too many bricks."""
    found = list[str]()
    for word in text.split():
        match = _BRICKS.fullmatch(word)
        found += [f"gluster-{node}{match[2]}" for node in parse_ranges(match[1])] if match else [word]
        if len(found) > MOST_NODES:
            raise ValueError("too many bricks")
    return frozenset(found)


def format_brick_lines(bricks: Iterable[tuple[int, str, bool | None]]) -> str:
    """Formats `StatusKey.BRICKS` from tuples of `format_brick` arguments. After `PLAIN` lines, omits a
    brick's domain and path if they match the line above."""
    lines, above = list[str](), ""
    for number, brick, online in bricks:
        node, _, rest = brick.partition(".")
        same = len(lines) >= PLAIN and rest == above and node.startswith("gluster-")
        lines.append(format_brick(number, node if same else brick, online))
        above = rest
    return "\n".join(lines)


def brick_lines(text: str) -> Iterator[str]:
    """The lines of `format_brick_lines` in full, as `parse_brick` takes them.

    >>> list(brick_lines("1 gluster-1.ns:/brick online\\n1 gluster-2 offline"))[1]
    '1 gluster-2.ns:/brick offline'
    """
    above = ""
    for line in text.splitlines():
        if match := _DITTO.fullmatch(line):
            above = match[2] or above
            line = f"{match[1]}{above}{match[3]}"
        yield line


def clipped(text: str, most: int) -> str:
    """`text`, or its first `most` bytes and a remark that says how much is left out.

    >>> clipped("one\\ntwo\\nthree", 9)
    'one\\ntwo ... and 6 more characters'
    """
    kept = text.encode(errors="replace")[:most].decode(errors="ignore")
    if len(kept) == len(text):
        return text
    kept = kept.rpartition("\n")[0] or kept
    return f"{kept} ... and {len(text) - len(kept)} more characters"
