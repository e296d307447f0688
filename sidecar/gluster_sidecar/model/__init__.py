"""The nouns: one frozen picture of the storage cluster, everything a rule may look at.

No memory lives outside of it: what must survive a cycle is a field here, put there by `observe`
from Kubernetes or glusterd. `None` for something that can be counted or read means "not known",
which is never the same as zero, absent or healthy (law 4).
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
