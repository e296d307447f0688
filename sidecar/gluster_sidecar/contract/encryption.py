"""Whether connections between Kubernetes nodes are encrypted, and where the keys are. Pure."""

from __future__ import annotations

from enum import StrEnum
from typing import Final

from .objects import DOMAIN


class Stage(StrEnum):
    """A stage of enabling encryption. Kubernetes nodes that are one stage apart can still connect to each
    other, so a cluster in use moves one stage at a time."""

    OFFERED = "offered"
    """Kubernetes nodes accept encrypted connections but still open unencrypted ones."""
    USED = "used"
    """Kubernetes nodes open encrypted connections but still accept unencrypted ones."""
    REQUIRED = "required"
    """Kubernetes nodes open and accept only encrypted connections."""


ENCRYPTED: Final = "tls"
"""Value of `PlanKey.ENCRYPTION`."""

AUTHORITY: Final = "gluster-authority"
"""Secret with the certificate and key of the certificate authority that all Kubernetes nodes trust. Only the
sidecars use it: they sign their nodes' certificates themselves."""

CLIENT_CERTIFICATE: Final = "gluster-client-certificate"
"""Secret with the certificate and key of the Kubernetes nodes that mount the volume, kept by the sidecars."""

CERTIFICATE: Final = "tls.crt"
KEY: Final = "tls.key"
TRUSTED: Final = "ca.crt"
"""Data of both Secrets, named as Kubernetes and cert-manager name them."""
SINCE: Final = "since"
"""When the sidecars created the authority, in seconds since the epoch. Set only if they created it."""

CERTIFICATE_DAYS: Final = 90
"""How long the certificates of the cluster are valid, and those of outside clients at most."""

ENCRYPTION_FOLDER: Final = "/run/gluster-encryption"
"""The folder with the keys in each container that runs GlusterFS. It also holds `stage`, which the patched
transport reads for each connection (`patches/socket-encryption.patch`). It is in memory, never on a disk."""

ENCRYPTION_ANNOTATION: Final = f"{DOMAIN}/encryption"
"""On the clients' EndpointSlice, written by the leader: the `Stage` of the cluster. On the status object,
written by the stack: the encryption that the first plan will ask for, because a pool may form before that
plan exists."""
