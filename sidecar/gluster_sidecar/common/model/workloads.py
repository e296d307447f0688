"""The stack's pods as the scheduler sees them."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from datetime import datetime
from decimal import Decimal

Resources = Mapping[str, Decimal]
"""Amounts by Kubernetes' names, such as `cpu`, `memory` and `pods`."""


@dataclass(frozen=True, slots=True)
class WorkloadPod:
    name: str
    uid: str
    workload: str
    """Its label `name`."""
    owner_kind: str
    node_name: str = field(metadata={"stored": "machine"})
    """Where it runs, or where its DaemonSet wants it; otherwise empty."""
    requests: Resources
    created: datetime
    deleted: datetime | None
    """When its deletion was requested."""
    is_scheduled: bool
    is_unschedulable: bool
    """The scheduler has tried it in vain."""
    is_running: bool
    is_ready: bool
    """By its kubelet's last word. A Kubernetes node that dies says nothing about the template."""
    has_ended: bool

    @property
    def is_storage_node(self) -> bool:
        return self.owner_kind == "ReplicationController"
