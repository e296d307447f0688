"""The kubelet's words that both `up` and the status read. Pure."""

from __future__ import annotations

from typing import Final

PULL_FAILURES: Final = frozenset(
    {"ErrImagePull", "ErrImageNeverPull", "ImagePullBackOff", "InvalidImageName"}
)
"""The reasons for a container that waits because it has no image."""

NO_NODES: Final = {"type": "virtual-kubelet", "eks.amazonaws.com/compute-type": "fargate"}
"""Labels of virtual Kubernetes nodes, which cannot mount anything."""

EVICTION_PERCENT: Final = 15
"""By default, the kubelet evicts pods when less of the disk with its images is free."""
SHARED_DISK_LOW_PERCENT: Final = 25
"""We warn when less is free on a disk that a node shares with the kubelet."""
