"""The results of the checks, as lines and as an exit code. Pure."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass, field, replace
from enum import StrEnum
from typing import Final

from gluster_sidecar.cli.common import UNKNOWN
from gluster_sidecar.common.kube.access import Unavailable
from gluster_sidecar.contract.amounts import first_few

NAMED_NODES: Final = 6


class Check(StrEnum):
    """In the order of the output."""

    KUBERNETES = "kubernetes"
    NETWORK = "network"
    KERNEL = "kernel"
    POD_SECURITY = "pod-security"
    PERMISSIONS = "permissions"
    KUBE_NODES = "machines"
    DISK_CLASS = "disk-class"
    SNAPSHOT_API = "snapshot-api"
    STORAGE = "storage"
    DISKS = "disks"
    PROVISIONING = "provisioning"
    MOUNT = "mount"
    MOUNT_ONCE = "mount-once"
    SHARING = "sharing"
    LOCKS = "locks"
    QUOTA = "quota"
    EXPANSION = "expansion"
    SNAPSHOT = "snapshot"
    CLOCK = "clock"
    FSYNC = "fsync"
    CLEANUP = "cleanup"


class Outcome(StrEnum):
    PASSED = "passed"
    FAILED = "failed"
    NOT_CHECKED = "not-checked"


@dataclass(frozen=True, slots=True)
class Result:
    outcome: Outcome
    message: str
    advice: str = ""
    applies: bool = True
    """False for a check of something that this cluster need not have."""
    value: float | None = None
    """The figure in the message: seconds for a clock, milliseconds for `fsync`."""
    check: str = ""
    node_name: str = field(default="", metadata={"stored": "machine"})

    @property
    def has_passed(self) -> bool:
        return self.outcome is Outcome.PASSED

    def of(self, check: Check, node_name: str = "") -> Result:
        return replace(self, check=check, node_name=node_name)


class Failure(Exception):
    """Ends a check as failed. Its arguments are the message and the advice."""


def passed(message: str, advice: str = "", value: float | None = None) -> Result:
    return Result(Outcome.PASSED, message, advice, value=value)


def failed(message: str, advice: str, value: float | None = None) -> Result:
    return Result(Outcome.FAILED, message, advice, value=value)


def not_checked(message: str, advice: str = "", *, applies: bool = True) -> Result:
    return Result(Outcome.NOT_CHECKED, message, advice, applies)


def attempt(check: Check, run: Callable[[], Result], node_name: str = "") -> Result:
    """A request that Kubernetes refuses or leaves unanswered proves nothing about the storage."""
    try:
        result = run()
    except Failure as failure:
        result = failed(*failure.args)
    except Unavailable as error:
        result = not_checked(str(error))
    return result.of(check, node_name)


def conclusion(results: Sequence[Result]) -> tuple[int, str]:
    """Returns the exit code and the last line."""
    for outcome, code, words in (
        (Outcome.FAILED, 1, "These checks have failed"),
        (Outcome.NOT_CHECKED, UNKNOWN, "Nothing has failed, but these checks are incomplete"),
    ):
        if checks := [result.check for result in results if result.outcome is outcome and result.applies]:
            return code, f"{words}: {', '.join(dict.fromkeys(checks))}."
    return 0, "All checks that apply have passed."


def lines(results: Iterable[Result]) -> Iterator[str]:
    """Nodes with the same result share a line. Of figures that pass, it shows the worst."""
    groups: dict[tuple[str, ...], list[Result]] = {}
    for result in results:
        words = "" if result.has_passed and result.value is not None else result.message
        groups.setdefault((result.check, result.outcome, words), []).append(result)
    for group in groups.values():
        worst = max(group, key=lambda result: abs(result.value or 0))
        node_names = first_few(sorted(result.node_name for result in group if result.node_name), NAMED_NODES)
        outcome = "FAILED" if worst.outcome is Outcome.FAILED else worst.outcome.replace("-", " ")
        columns = f"{outcome:<13}{worst.check:<14}"
        yield columns + (f"{node_names}: {worst.message}" if node_names else worst.message)
        if worst.advice:
            yield " " * len(columns) + worst.advice
