"""How far the clocks of the Kubernetes nodes may differ."""

from __future__ import annotations

import re
from typing import Final

CLOCK_TOLERANCE_SECONDS: Final = 10
"""How far a Kubernetes node's clock may be from that of the API server.

Grace periods, backup schedules and the record of changes allow for a minute between two Kubernetes nodes.
This limit names a drifting clock well before that.
"""

CLOCK_REASON: Final = "ClockOffset"
"""Of the Event by which a pod says that its Kubernetes node's clock is off, or right again. `source.host` is
the Kubernetes node."""
REPEAT_SECONDS: Final = 300
"""How often a pod repeats that its clock is off. The report of a pod that has gone expires."""
_OFFSET: Final = re.compile(r" is (\d{1,12}) s (ahead of|behind) ")


def describe_offset(node_name: str, seconds: int) -> str:
    """`seconds` is how far the clock is ahead, or 0 if it is within the tolerance.

    >>> describe_offset("kn3", -20)
    'The clock of node kn3 is 20 s behind that of the API server'
    """
    if not seconds:
        return f"The clock of node {node_name} agrees with that of the API server again"
    direction = "ahead of" if seconds > 0 else "behind"
    return f"The clock of node {node_name} is {abs(seconds)} s {direction} that of the API server"


def parse_offset(message: str) -> int:
    """The inverse of `describe_offset`."""
    if not (match := _OFFSET.search(message)):
        return 0
    return -int(match[1]) if match[2] == "behind" else int(match[1])
