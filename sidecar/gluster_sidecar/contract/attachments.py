"""Which PVCs belong to one Kubernetes node at a time, and when a Kubernetes node loses them. Pure."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from typing import Any, Final

from .objects import DOMAIN, MULTI_ATTACH_ANNOTATION
from .refusal import invalid

LEASE_PREFIX: Final = "gluster-attachment-"
"""With a PersistentVolume's UID, it names the Lease that lists the Kubernetes nodes which have mounted it."""
LEASE_LABEL: Final = f"{DOMAIN}/attachment"
"""Its value is new with each write. So each gets a new version, and a request that was delayed fails."""
CLAIM_ANNOTATION: Final = f"{DOMAIN}/claim"
OUT_OF_SERVICE: Final = "node.kubernetes.io/out-of-service"
"""The taint with which an operator tells Kubernetes that a Kubernetes node is off."""
FORGET_SECONDS: Final = 3600.0
"""How long a deleted Node stays fenced. By then its connections have timed out, and it may open no others."""


def is_single_node(modes: Collection[str]) -> bool:
    """Whether these access modes let one Kubernetes node write, and no more.

    >>> [is_single_node(["ReadOnlyMany", *more]) for more in ([], ["ReadWriteOnce"], ["ReadWriteMany"])]
    [False, True, False]
    """
    return "ReadWriteMany" not in modes and not {"ReadWriteOnce", "ReadWriteOncePod"}.isdisjoint(modes)


def is_exclusive(volume: Mapping[str, Any], claim: Mapping[str, Any]) -> bool:
    """Whether a second Kubernetes node must wait. The PVC's annotation overrides the PersistentVolume's, and
    that its attribute of the same name. Raises Refusal for a bad value."""
    marks = volume["spec"]["csi"].get("volumeAttributes") or {}
    for item in (volume, claim):
        marks = marks | (item["metadata"].get("annotations") or {})
    return is_single_node(volume["spec"]["accessModes"]) and not parse_switch(
        f"PVC {claim['metadata']['name']}: {MULTI_ATTACH_ANNOTATION}",
        marks.get(MULTI_ATTACH_ANNOTATION, "false"),
    )


def parse_switch(key: str, value: str) -> bool:
    """Raises Refusal."""
    if (word := value.strip().lower()) in ("true", "yes", "on", "1"):
        return True
    if word in ("false", "no", "off", "0"):
        return False
    raise invalid(f"{key}={value!r} must be true, to allow several nodes at once, or false")
