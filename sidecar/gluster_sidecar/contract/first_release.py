"""What a leader of the first release writes, which still leads during an upgrade from it. Pure.

It knows no settled object, and answers in the plan itself. It computes the same `settled_mark` as today. The
stack and the command must understand it (invariant `old-beside-new`).
"""

from __future__ import annotations

import json
import re
from collections.abc import Mapping
from typing import Final

from .formats import settled_mark
from .keys import SettledKey

MARK: Final = "settled"
MISSING: Final = "why"
PLAN_KEYS: Final = (MARK, MISSING)
"""Its keys in the plan. The first has the mark once nothing is missing."""

ARBITER: Final = "GLUSTER_SIDECAR_ARBITER"
"""The variable of its pod that tells of an arbiter. Its status does not."""
_VOLUME: Final = re.compile(r"(\S+): (started|stopped), [0-9]+ sets of ([0-9])\b")

OLD_IMAGE: Final = (
    "the nodes run an image of the first release, which cannot report to this program: build this release's"
    " image, and name it with `pulumi config set image NAME`"
)


def answer(plan: Mapping[str, str], settled: Mapping[str, str]) -> str:
    """Returns what is missing according to such a leader; empty if a later one has reported since.

    If it finds nothing missing, it has replaced all pods, its own included, and still leads: `OLD_IMAGE`.

    >>> answer({"nodes": "1,2", "why": "node 2 is not ready"}, {})
    'node 2 is not ready'
    >>> answer({"nodes": "1,2", "settled": settled_mark({"nodes": "1,2"})}, {}) == OLD_IMAGE
    True
    """
    later, mark = settled.get(SettledKey.SETTLED), settled_mark(plan)
    if plan.get(MARK) == mark:
        return "" if later == mark else OLD_IMAGE
    return "" if later else plan.get(MISSING, "")


def shape(volume: str, *, arbiter: bool) -> str:
    """Returns `StatusKey.SHAPE` for such a leader's `StatusKey.VOLUME`; empty if that names no volume.

    >>> shape("data: started, 2 sets of 3", arbiter=False)
    '{"name": "data", "started": true, "replica": 3, "arbiter": false, "rebalance": "", "removal": ""}'
    """
    if (found := _VOLUME.match(volume)) is None:
        return ""
    known = {"name": found[1], "started": found[2] == "started", "replica": int(found[3]), "arbiter": arbiter}
    return json.dumps({**known, "rebalance": "", "removal": ""})
