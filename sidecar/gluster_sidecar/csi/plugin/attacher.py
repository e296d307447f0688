"""Attaches a ReadWriteOnce PVC to this node before it is mounted, and detaches it after its last mount.

A pod starts only after a publish has succeeded within `attached`. From then on its target is in the holder's
record.
"""

from __future__ import annotations

import logging
import threading
from collections import Counter
from collections.abc import Callable, Collection, Iterator
from contextlib import contextmanager, suppress
from pathlib import Path, PurePosixPath
from typing import Final

from gluster_sidecar.common.kube import Object
from gluster_sidecar.common.kube.attachments import Attachments
from gluster_sidecar.common.kube.client import Api, find
from gluster_sidecar.contract.attachments import is_exclusive, is_single_node
from gluster_sidecar.contract.refusal import Code, Refusal
from gluster_sidecar.contract.volume_attributes import Use
from gluster_sidecar.csi import withdrawals
from gluster_sidecar.csi.target_store import Record
from gluster_sidecar.errors import ApiError, Conflict

log = logging.getLogger(__name__)

SWEEP_SECONDS: Final = 120.0
"""An unpublish starts a sweep at once. This is for publishes that have failed."""
RETRY_SECONDS: Final = 3.0
ATTEMPTS: Final = 10
IN_USE: Final = (
    "Multi-Attach error: PVC {claim} allows one node at a time, and is mounted on {node_names}. This pod"
    " starts once it is unmounted there. If that node is down, or a rolling update is stuck, see"
    " docs/access-modes.md"
)
FENCED: Final = "this node is fenced until its deleted pods have unmounted PVC {}"
_VOLUMES: Final = "/api/v1/persistentvolumes"


def volume_of(target: str) -> str:
    """Returns the name of the PersistentVolume, which the kubelet passes only in this path.

    >>> volume_of("/var/lib/kubelet/pods/1/volumes/kubernetes.io~csi/pvc-7/mount")
    'pvc-7'
    """
    return PurePosixPath(target).parent.name


def needs_attachment(modes: Collection[str], use: Use) -> bool:
    return is_single_node(modes) and not (use.read_only and "ReadOnlyMany" in modes)


class Attacher:
    """Thread-safe. `record` is the holder's file. It may list targets from before a reboot until a holder
    answers `ping`, which raises Refusal."""

    def __init__(
        self, api: Api, namespace: str, node_name: str, record: Path, ping: Callable[[], object]
    ) -> None:
        self._api, self._node_name, self._record, self._ping = api, node_name, record, ping
        self._attachments = Attachments(api, namespace)
        self._publishing = Counter[str]()
        self._lock = threading.Lock()
        self._has_adopted = False
        self._is_due = threading.Event()

    @contextmanager
    def attached(self, target: str, use: Use) -> Iterator[None]:
        """Raises Refusal while another node has the PVC."""
        call = Counter([volume_of(target)])
        with self._lock:
            self._publishing += call
        try:
            self._attach(target, use)
            yield
        finally:
            with self._lock:
                self._publishing -= call

    def _attach(self, target: str, use: Use) -> None:
        try:
            volume = self._api.get(f"{_VOLUMES}/{volume_of(target)}")
            if _is_attachable(volume, use):
                path = "/api/v1/namespaces/{namespace}/persistentvolumeclaims/{name}"
                claim = self._api.get(path.format_map(volume["spec"]["claimRef"]))
                self._join(volume, alone=not self._is_mounted(target) and is_exclusive(volume, claim))
        except (ApiError, OSError) as error:
            message = f"cannot tell whether another node uses this PVC: {error}"
            raise Refusal(Code.UNAVAILABLE, message) from error

    def require_consent(self, target: str) -> None:
        """For a borrower. Raises Refusal for a new pod if the share is withdrawn."""
        if not self._is_mounted(target):
            withdrawals.require_consent(self._api, volume_of(target))

    def _is_mounted(self, target: str) -> bool:
        """A restarted kubelet publishes the volumes of running pods again."""
        self._ping()
        known = Record(self._record).get(target)
        return bool(known and known.pod)

    def _join(self, volume: Object, *, alone: bool) -> None:
        for attempts_left in reversed(range(ATTEMPTS)):
            attachment = self._attachments.of_volume(volume)
            if alone and (others := attachment.node_names - {self._node_name}):
                message = IN_USE.format(claim=attachment.claim, node_names=", ".join(sorted(others)))
                raise Refusal(Code.UNAVAILABLE, message)
            if self._attachments.exists(attachment.fence(self._node_name)):
                raise Refusal(Code.UNAVAILABLE, FENCED.format(attachment.claim))
            try:
                self._attachments.write(attachment, attachment.node_names | {self._node_name})
            except Conflict:
                if not attempts_left:
                    raise
            else:
                return

    def request_sweep(self) -> None:
        self._is_due.set()

    def run(self, stop: threading.Event) -> None:
        while not stop.is_set():
            self._is_due.clear()
            self._is_due.wait(SWEEP_SECONDS if self.sweep() else RETRY_SECONDS)

    def sweep(self) -> bool:
        """Makes the Leases match this node's mounts. Returns False if it must be repeated."""
        try:
            if not self._has_adopted:
                self._adopt()
            self._detach_unused()
        except (ApiError, Refusal, OSError) as error:
            log.warning("the attachments of this node are not updated yet: %s", error)
            return False
        return True

    def _adopt(self) -> None:
        """Attaches what was mounted before it needed an attachment."""
        self._ping()
        for target, use in Record(self._record).all().items():
            if use.pod and (volume := self._attachable(volume_of(target), use)):
                with suppress(Refusal):  # a fenced node has lost it
                    self._join(volume, alone=False)
        self._has_adopted = True

    def _attachable(self, name: str, use: Use) -> Object | None:
        """Returns the PersistentVolume, if this use of it needs an attachment."""
        volume = find(self._api, f"{_VOLUMES}/{name}")
        return volume if volume and _is_attachable(volume, use) else None

    def _detach_unused(self) -> None:
        """The order of the three readings matters. A publish that has written its Lease before the first is
        under way at the second, or recorded at the third. One that writes it later makes the change fail."""
        attachments = self._attachments.of_node(self._node_name)
        with self._lock:
            used = set(self._publishing)
        record = Record(self._record)
        used.update(map(volume_of, record.aside()))
        readers = dict[str, Use]()
        for target, use in record.all().items():
            if use.read_only:
                readers[volume_of(target)] = use
            else:
                used.add(volume_of(target))
        for attachment in attachments:
            volume = attachment.volume
            if volume not in used and not (volume in readers and self._attachable(volume, readers[volume])):
                self._attachments.write(attachment, attachment.node_names - {self._node_name})
                log.info("PVC %s is detached", attachment.claim)


def _is_attachable(volume: Object, use: Use) -> bool:
    return "claimRef" in volume["spec"] and needs_attachment(volume["spec"]["accessModes"], use)
