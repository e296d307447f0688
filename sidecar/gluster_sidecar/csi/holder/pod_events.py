"""Reports the state of the volume as Events on this node's pods."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Mapping
from pathlib import Path
from typing import Any, Final

from gluster_sidecar.common.formats.data_state import WORDS, DataState, parse_states, worst
from gluster_sidecar.common.kube.event_recorder import Event, EventRecorder
from gluster_sidecar.contract import (
    DATA_ANNOTATION,
    HOME_STATES_ANNOTATION,
    REMOUNTED_REASON,
    SUBPATH_GONE_REASON,
    claims,
)
from gluster_sidecar.contract.volume_attributes import Use
from gluster_sidecar.csi.target_store import Record
from gluster_sidecar.errors import ApiError

from .client_reports import Denial, InUse, Loss
from .subpaths import SubPath

FEW_PODS: Final = 10
"""If more pods than this use the volume on a node, only their claims get Events about its state."""
REMOUNTED: Final = (
    "the client of volume {} on this node ended, and the volume is mounted again: files that were open"
    " stay broken, and a container whose mount has no `mountPropagation: HostToContainer` must be restarted"
)
SUBPATH_GONE: Final = (
    "the subPath {!r} of container {} was removed or replaced, and what the container has mounted no longer"
    " exists: a new pod gets the file or folder that has this name now"
)
LOCK_LOST: Final = "StorageLockLost", "the lock on the file {!r} is lost, so another process may hold it now"
WRITES_LOST: Final = "StorageWritesLost", "writes to the file {!r} that were not synced may be lost"
BROKEN: Final = ": reads and writes through that descriptor fail with EIO until the application closes it"
LIMIT_REASON: Final = "StorageLimitReached"
LIMITS: Final = {
    "open-files": "has {} files and folders open on this node, so further opens fail with ENFILE",
    "listed-mib": (
        "has open folders on this node whose names fill their room on disk and {} MiB of memory, so listings"
        " fail with ENOMEM"
    ),
}
RAISE_LIMIT: Final = ": close some, or raise the limit with the mount option xlator-option=fuse.{}=NUMBER"
IN_USE: Final = {
    "database": (
        "StorageDatabaseInUse",
        "the database of the file {!r} is open on the node {}, and only one mount can share its memory: run"
        " all its pods on that node, with the same mountOptions and readOnly, or use journal_mode=DELETE for"
        " SQLite and MDB_NOLOCK for an LMDB that nobody writes",
    ),
    "folder": (
        "StorageFolderLocked",
        "the folder {!r} is locked on the node {}, and here too, so a call has waited in vain: stop the"
        " other pod first, or run both on that node",
    ),
}


def affected_pods(uses: Collection[Use], loss: Loss | Denial, proc: Path = Path("/proc")) -> set[str]:
    """Returns the pod of the process that opened the file. If that has ended: all pods that may have it."""
    pods = {
        use.pod
        for use in uses
        if use.pod and (not loss.claim or use.directory == claims.directory(loss.claim))
    }
    try:
        group = (proc / str(loss.pid) / "cgroup").read_text().replace("_", "-")  # systemd's spelling
    except OSError:
        return pods
    return {pod for pod in pods if pod.rpartition("/")[2] in group} or pods


def _state_of(uses: Iterable[Use], annotations: Mapping[str, str]) -> DataState:
    """Returns the worst state of a pod's claims, by the leader's annotations."""
    spared = dict(word.partition("=")[::2] for word in annotations.get(HOME_STATES_ANNOTATION, "").split())
    words = (
        spared.get(claims.folder_id(use.directory), annotations.get(DATA_ANNOTATION, "")) for use in uses
    )
    return worst(parse_states(" ".join(words)))


class PodEventRecorder:
    """`slices` returns the clients' last seen EndpointSlice, or raises ApiError while it is not known."""

    def __init__(
        self, record: Record, outbox: EventRecorder, slices: Callable[[], Iterable[dict[str, Any]]]
    ) -> None:
        self._record, self._outbox, self._slices = record, outbox, slices
        self._annotations: Mapping[str, str] | None = None

    def remounted(self, use: Use) -> None:
        self._put(use.pod, REMOUNTED_REASON, REMOUNTED.format(use.volume), warning=True)

    def subpath_gone(self, use: Use, subpath: SubPath) -> None:
        name = subpath.root.removesuffix("//deleted").removeprefix(f"/{use.directory}").lstrip("/")
        message, part = (
            SUBPATH_GONE.format(name, subpath.container),
            f"spec.containers{{{subpath.container}}}",
        )
        self._put(use.pod, SUBPATH_GONE_REASON, message, warning=True, field_path=part)

    def lost(self, uses: Collection[Use], loss: Loss) -> None:
        reason, message = LOCK_LOST if loss.is_lock else WRITES_LOST
        for pod in sorted(affected_pods(uses, loss)):
            self._put(pod, reason, message.format(loss.name) + BROKEN, warning=True)

    def limit_reached(self, uses: Collection[Use], limit: Denial) -> None:
        if isinstance(limit, InUse):
            reason, message = IN_USE[limit.kind]
            message = message.format(limit.name, limit.host)
        else:
            reason = LIMIT_REASON
            message = "the PVC " + LIMITS[limit.option].format(limit.value) + RAISE_LIMIT.format(limit.option)
        for pod in sorted(affected_pods(uses, limit)):
            self._put(pod, reason, message, warning=True)

    def refresh(self) -> None:
        """Emits Events if the state that the leader reports has changed. The first call only records the
        state, because the previous holder has already reported it."""
        try:
            found = [item["metadata"].get("annotations") or {} for item in self._slices()]
        except ApiError:
            return
        if not found:
            return
        before = self._annotations
        self._annotations = now = next((marks for marks in found if DATA_ANNOTATION in marks), {})
        uses = self._record.all().values()
        pods = {use.pod for use in uses if use.pod}
        if before is None or before == now or not now or len(pods) > FEW_PODS:
            return
        for pod in sorted(pods):
            its = [use for use in uses if use.pod == pod]
            if (state := _state_of(its, now)) != _state_of(its, before):
                self._put(pod, *WORDS[state], warning=state is not DataState.WELL)

    def _put(self, pod: str, reason: str, message: str, *, warning: bool, field_path: str = "") -> None:
        if pod.count("/") == 2:  # the pod is known, and recorded in this format
            namespace, name, uid = pod.split("/")
            self._outbox.put(
                Event("Pod", namespace, name, uid, reason, message, warning=warning, field_path=field_path)
            )
