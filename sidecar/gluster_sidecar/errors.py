"""The errors that several layers share, split by who must act on them.

    SidecarError
    ├── SettingsError      an operator: the environment is wrong; exit code 2, all keys at once
    ├── ObservationError   nobody: the state could not be read, so nothing is planned; observe again
    │   └── ApiError       ... because Kubernetes did not answer, or refused
    │       └── Conflict   ... because another writer was first, or the object already exists
    └── ActionError        nobody: a step failed; the next cycle observes the result

Other modules define their own beside the code that raises them. An error that nobody handles is a bug: it
ends the process and shows as a restart. Each library's errors are mapped in one module (`kube.client`,
`gluster.cli`) and chained with `from`.
"""

from __future__ import annotations

from typing import Final

MALFORMED_OBJECT_ERRORS: Final = (LookupError, TypeError, ValueError, AttributeError)
"""The exceptions that Python raises when an object has an unexpected shape."""


class SidecarError(Exception):
    """Base of all sidecar errors. The message is one line for an operator."""


class SettingsError(SidecarError):
    """The settings in the environment are invalid. `problems` holds one line per key."""

    def __init__(self, problems: list[str]) -> None:
        super().__init__("; ".join(problems))
        self.problems = problems


class ObservationError(SidecarError):
    """Something that must be known could not be read."""


class ApiError(ObservationError):
    """The Kubernetes API did not answer, or answered with an error. `status` is 0 for no answer."""

    def __init__(self, message: str, status: int = 0) -> None:
        super().__init__(message)
        self.status = status


class Conflict(ApiError):
    """HTTP 409: the object changed since it was read, or exists already."""


class ActionError(SidecarError):
    """A gluster command was refused or did not end in time."""
