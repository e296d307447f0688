"""What each node must be able to do with the PVC. Functions raise Failure and Unavailable.

The `reference_pod` stays for the whole run. Each other node is compared with it, so the work grows
with the number of nodes and not of pairs.
"""

from __future__ import annotations

import secrets
from typing import Final

from gluster_sidecar.contract.amounts import size

from .pods import ProbePod
from .probe import LOCKS
from .results import Failure, Result, failed, not_checked, passed

FILES: Final = "/files"
SNAPSHOT_FILES: Final = "/snapshot"
SIZE: Final = 2 << 20
EXPANDED_SIZE: Final = 128 << 20
"""Has room for all pods that write beyond `SIZE` at the same time."""
MARKER: Final = "marker"
BEFORE_SNAPSHOT: Final = "before the snapshot"
_LOCKED: Final = f"{FILES}/locked"
_ADVICE: Final = (
    "Upgrade the clients that `kubectl gluster status` names, and try without your `volumeOptions`. If it"
    " still fails, report it with `kubectl gluster bundle`."
)


def prepare_reference_pod(reference_pod: ProbePod) -> None:
    mark(reference_pod, BEFORE_SNAPSHOT)
    if reference_pod.run("hold", f"{_LOCKED}-{reference_pod.name}") != [*LOCKS]:
        raise Failure("A lock on a new file is refused.", _ADVICE)


def mark(reference_pod: ProbePod, text: str) -> None:
    reference_pod.run("write", f"{FILES}/{MARKER}", text)


def sharing(pod: ProbePod, reference_pod: ProbePod) -> Result:
    path, question, answer = f"{FILES}/{pod.name}", secrets.token_hex(), secrets.token_hex()
    pod.run("write", path, question)
    if reference_pod.run("exchange", path, answer) != question:
        return failed(
            f"{reference_pod.node_name} does not see a file that was written and closed here.", _ADVICE
        )
    if pod.run("exchange", path, "") != answer:
        return failed(f"A file does not show what {reference_pod.node_name} has written and closed.", _ADVICE)
    return passed(f"Changes go to and from {reference_pod.node_name} as soon as the file is closed.")


def locks(pod: ProbePod, reference_pod: ProbePod) -> Result:
    path = f"{_LOCKED}-{reference_pod.name}"
    if not (granted := pod.run("lock", path)):
        return passed(f"The fcntl and flock locks of {reference_pod.node_name} hold here.")
    if reference_pod.run("lock", path):
        return not_checked(
            f"{reference_pod.node_name} has lost its locks meanwhile.", "Run the command again."
        )
    return failed(
        f"A lock that {reference_pod.node_name} holds is granted here too ({', '.join(granted)}).", _ADVICE
    )


def quota(pod: ProbePod) -> Result:
    if pod.run("write-at", f"{FILES}/{pod.name}", EXPANDED_SIZE):
        return failed("A write beyond the PVC's size succeeds.", _ADVICE)
    return passed("A write beyond the PVC's size fails with EDQUOT.")


def expansion(pod: ProbePod) -> Result:
    if (capacity := pod.run("capacity", FILES)) != EXPANDED_SIZE:
        return failed(f"The PVC has grown to {size(EXPANDED_SIZE)}, but df shows {size(capacity)}.", _ADVICE)
    if not pod.run("write-at", f"{FILES}/{pod.name}", SIZE):
        return failed("The PVC has grown, but a write beyond its old size fails.", _ADVICE)
    return passed("The PVC has grown while in use, and takes writes beyond its old size.")


def snapshot(pod: ProbePod) -> Result:
    if pod.run("read", f"{SNAPSHOT_FILES}/{MARKER}") != BEFORE_SNAPSHOT:
        return failed("A snapshot does not show a file as it was.", _ADVICE)
    return passed("A snapshot shows a file as it was before a change.")


def fsync(pod: ProbePod, limit_ms: float) -> Result:
    median = round(pod.run("fsync", f"{FILES}/{pod.name}"), 1)
    if median > limit_ms:
        advice = "Look for a busy disk or a slow network to the storage nodes, or raise --max-fsync-ms."
        return failed(f"The median synced write takes {median:g} ms, more than {limit_ms:g}.", advice, median)
    return passed(f"The median synced write of 4 KiB takes at most {median:g} ms.", value=median)
