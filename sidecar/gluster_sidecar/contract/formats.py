"""Formats and parses the structured values in our ConfigMaps. Pure."""

from __future__ import annotations

import hashlib
import json
from collections.abc import Iterable, Mapping
from typing import Final

from .keys import DECLARED, Marked, PlanKey


def format_nodes(nodes: Iterable[int]) -> str:
    """Node numbers in one canonical form, so that two writers' values can be compared.

    >>> format_nodes([10, 2, 1])
    '1,2,10'
    """
    return ",".join(str(node) for node in sorted(set(nodes)))


def parse_nodes(text: str) -> frozenset[int]:
    """The reverse of `format_nodes`. Raises ValueError for anything else."""
    return frozenset(int(part) for part in text.split(",") if part)


def settled_mark(data: Mapping[str, str]) -> str:
    """Returns the value that `SettledKey.SETTLED` has once the cluster matches the plan.

    It lists the nodes for human readers and adds a digest, so that `up` also waits for any other change.

    >>> settled_mark({"nodes": "1,2", "settled": "anything"}) == settled_mark({"nodes": "1,2"})
    True
    """
    # Omit an unset key that earlier releases do not know: they must compute the same digest.
    later = (
        PlanKey.ENCRYPTION,
        PlanKey.HOLD_OP_VERSION,
        PlanKey.THIRD_COPY,
        PlanKey.ZONES,
        PlanKey.WITNESSES,
    )
    known = (key for key in DECLARED if key not in later or data.get(key))
    declared = {str(key): data.get(key, "") for key in known}
    digest = hashlib.sha256(json.dumps(declared, sort_keys=True).encode()).hexdigest()[:8]
    return f"{data.get(PlanKey.NODES, '')}@{digest}"


_ONLINE: Final = {True: "online", False: "offline", None: "unknown"}


def format_brick(number: int, brick: str, online: bool | None) -> str:
    """Formats a line of `StatusKey.BRICKS`. `number` is the set's number, `brick` is `host:path`.

    >>> format_brick(2, "gluster-3:/data/brick", None)
    '2 gluster-3:/data/brick unknown'
    """
    return f"{number} {brick} {_ONLINE[online]}"


def parse_brick(line: str) -> tuple[int, str, bool | None]:
    """The reverse of `format_brick`. Raises ValueError for anything else.

    >>> parse_brick("2 gluster-3:/data/brick online")
    (2, 'gluster-3:/data/brick', True)
    """
    number, brick, word = line.split()
    online = {word: online for online, word in _ONLINE.items()}
    if not number.isdecimal() or word not in online:
        raise ValueError(f"{line!r} is no brick")
    return int(number), brick, online[word]


LEFT_NAMES: Final = 5
"""How many file names to keep per folder for `format_left`."""


def format_left(found: Mapping[str, tuple[int, Iterable[str]]]) -> str:
    """Formats, per brick folder, the number of files that a scan found and the first few names.

    >>> format_left({"/data/brick": (0, [])})
    '{"/data/brick": [0]}'
    >>> parse_left(format_left({"/data/brick": (2, ["a", "b/c"])}))
    {'/data/brick': (2, ('a', 'b/c'))}
    """
    return json.dumps({path: [count, *names] for path, (count, names) in sorted(found.items())})


def parse_left(text: str) -> dict[str, tuple[int, tuple[str, ...]]] | None:
    """The reverse of `format_left`; None for anything else.

    >>> parse_left("") is None and parse_left("[1]") is None and parse_left('{"/data/brick": []}') is None
    True
    """
    try:
        found = json.loads(text)
        return {path: (int(count), tuple(map(str, names))) for path, (count, *names) in found.items()}
    except (ValueError, TypeError, AttributeError, OverflowError, RecursionError):
        return None


def template_mark(template: object) -> str:
    """A digest of what all nodes' pod templates share, as plain values."""
    return hashlib.sha256(json.dumps(template, sort_keys=True, default=str).encode()).hexdigest()[:12]


def format_marked(marked: Mapping[str, Marked]) -> str:
    """Formats the value of `MemberKey.MARKED`.

    >>> format_marked({"b2": Marked.DONE, "a1": Marked.RIGHT})
    'a1 right\\nb2 others'
    """
    return "\n".join(f"{life} {how}" for life, how in sorted(marked.items()))


def parse_marked(text: str) -> dict[str, Marked]:
    """The reverse of `format_marked`. Skips lines that do not parse."""
    pairs = (line.partition(" ") for line in text.splitlines())
    return {life: Marked(how) for life, _, how in pairs if how in set(Marked)}
