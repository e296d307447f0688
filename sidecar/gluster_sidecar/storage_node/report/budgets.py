"""The disruption budget of each replica set. Pure.

The leader writes them, because only it knows the sets: a spare or a third copy may join any of them.
"""

from __future__ import annotations

from typing import Any

from gluster_sidecar.common.model import Volume
from gluster_sidecar.contract import BUDGET_PREFIX, CLUSTER_LABEL, NODE_LABEL


def budgets(volume: Volume, cluster_name: str) -> dict[str, dict[str, Any]]:
    """Returns the spec of each PodDisruptionBudget, by its name.

    A pod is Ready when its brick is in sync. So a drain of one node after another waits for the heals in
    between. Unlike `maxUnavailable`, `minAvailable` also counts a pod that does not exist.
    """
    return {
        f"{BUDGET_PREFIX}{number}": {
            "minAvailable": len(bricks) - 1,
            "selector": {
                "matchLabels": {CLUSTER_LABEL: cluster_name},
                "matchExpressions": [
                    {"key": NODE_LABEL, "operator": "In", "values": [str(brick.node) for brick in bricks]}
                ],
            },
        }
        for number, bricks in enumerate(volume.sets, start=1)
    }
