"""The kubelet's words that both `up` and the status read. Pure."""

from __future__ import annotations

from typing import Final

PULL_FAILURES: Final = frozenset(
    {"ErrImagePull", "ErrImageNeverPull", "ImagePullBackOff", "InvalidImageName"}
)
"""The reasons for a container that waits because it has no image."""
