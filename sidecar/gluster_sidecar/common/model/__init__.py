"""The data model: an immutable snapshot of the storage cluster, with everything that a rule may read.

Rules have no other memory. Whatever must survive a cycle is a field here, which `observe` fills from
Kubernetes or glusterd. For a value that can be counted or read, `None` means "unknown". That is never the
same as zero, absent or healthy (invariant `unknown-is-not-healthy`).
"""

from __future__ import annotations

from .cluster import NO_HEALER, STUCK_HEALER, Cluster
from .objects import Blame, Guarded, Member, Notes, Plan, Pod, Unclean
from .own import Marking, Move, Own, Pace, Service, Standing
from .pool import Brick, Peer, Pool, Task, TaskState, Volume

__all__ = [
    "NO_HEALER",
    "STUCK_HEALER",
    "Blame",
    "Brick",
    "Cluster",
    "Guarded",
    "Marking",
    "Member",
    "Move",
    "Notes",
    "Own",
    "Pace",
    "Peer",
    "Plan",
    "Pod",
    "Pool",
    "Service",
    "Standing",
    "Task",
    "TaskState",
    "Unclean",
    "Volume",
]
