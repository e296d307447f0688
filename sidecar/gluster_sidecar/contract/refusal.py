"""Why a call of CSI is refused.

Refusal(SidecarError)    with the gRPC code that CSI prescribes for the case
"""

from __future__ import annotations

from enum import StrEnum

from gluster_sidecar.errors import SidecarError


class Code(StrEnum):
    """The gRPC codes in use, by their names in `grpc.StatusCode`."""

    INVALID_ARGUMENT = "INVALID_ARGUMENT"
    NOT_FOUND = "NOT_FOUND"
    ALREADY_EXISTS = "ALREADY_EXISTS"
    """The target is already published with different parameters."""
    FAILED_PRECONDITION = "FAILED_PRECONDITION"
    ABORTED = "ABORTED"
    """Another call for the same target or client is in progress. The kubelet retries."""
    UNAVAILABLE = "UNAVAILABLE"
    """The cluster, or the holder on this Kubernetes node, does not respond. The kubelet retries."""
    RESOURCE_EXHAUSTED = "RESOURCE_EXHAUSTED"
    OUT_OF_RANGE = "OUT_OF_RANGE"
    UNIMPLEMENTED = "UNIMPLEMENTED"
    INTERNAL = "INTERNAL"


class Refusal(SidecarError):
    def __init__(self, code: Code, message: str) -> None:
        super().__init__(message)
        self.code = code


def invalid(message: str) -> Refusal:
    return Refusal(Code.INVALID_ARGUMENT, message)
