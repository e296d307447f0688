"""The errors of CSI calls. A `Refusal` is a LabError with the gRPC code that CSI prescribes."""

from __future__ import annotations

import grpc

from lab.errors import LabError


class Refusal(LabError):
    """An error with a specific gRPC code. Any other LabError or OSError is returned as INTERNAL."""

    def __init__(self, code: grpc.StatusCode, message: str) -> None:
        super().__init__(message)
        self.code = code


def invalid(message: str) -> Refusal:
    return Refusal(grpc.StatusCode.INVALID_ARGUMENT, message)


def not_found(message: str) -> Refusal:
    return Refusal(grpc.StatusCode.NOT_FOUND, message)


def precondition(message: str) -> Refusal:
    return Refusal(grpc.StatusCode.FAILED_PRECONDITION, message)


def exists(message: str) -> Refusal:
    """The operation was already done, with different parameters."""
    return Refusal(grpc.StatusCode.ALREADY_EXISTS, message)


def aborted(message: str) -> Refusal:
    """The caller should retry."""
    return Refusal(grpc.StatusCode.ABORTED, message)
