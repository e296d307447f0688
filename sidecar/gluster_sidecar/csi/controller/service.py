"""The Controller service of CSI: translates its messages for `claims.provisioner`."""

from __future__ import annotations

import errno
import os
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager, nullcontext
from dataclasses import dataclass, field, replace
from functools import partial
from typing import Any, Final

from gluster_sidecar.claims.copies.runner import AT_ONCE
from gluster_sidecar.claims.provisioner import Provisioner
from gluster_sidecar.claims.store.records import Damaged, Record
from gluster_sidecar.contract import MULTI_ATTACH_ANNOTATION, claims, mount_options, volume_attributes
from gluster_sidecar.contract.amounts import size
from gluster_sidecar.contract.attachments import is_single_node
from gluster_sidecar.contract.claims import State
from gluster_sidecar.contract.refusal import Code, Refusal, invalid
from gluster_sidecar.csi.call_limits import CallLimiter
from gluster_sidecar.csi.messages import MODES, access_mode, given
from gluster_sidecar.csi.proto import csi_pb2 as csi

DEFAULT_SIZE: Final = 1 << 30
WAIT_SECONDS: Final = 5.0
"""How long a call waits for its copy. Then it answers with the progress, which becomes an Event."""
CLONE_SECONDS: Final = 25.0
"""A few calls wait nearly as long as the provisioner does, so a short copy ends without a warning."""
NOT_READY: Final = "this controller does not lead, cannot renew its lease, or has not read the volume yet"

_Rpc = csi.ControllerServiceCapability.RPC
CAPABILITIES: Final = (
    *(_Rpc.CREATE_DELETE_VOLUME, _Rpc.LIST_VOLUMES, _Rpc.GET_CAPACITY, _Rpc.EXPAND_VOLUME),
    *(_Rpc.CREATE_DELETE_SNAPSHOT, _Rpc.LIST_SNAPSHOTS, _Rpc.CLONE_VOLUME),
)
CODES: Final[Mapping[str, Mapping[Code, Code]]] = {
    "CreateSnapshot": {Code.RESOURCE_EXHAUSTED: Code.FAILED_PRECONDITION},
    "ControllerExpandVolume": {
        Code.RESOURCE_EXHAUSTED: Code.OUT_OF_RANGE,
        Code.FAILED_PRECONDITION: Code.INTERNAL,
    },
}
"""The snapshotter and the resizer take RESOURCE_EXHAUSTED for "may be under way", and then let nobody delete
the snapshot or correct the size. The resizer takes FAILED_PRECONDITION for "in use"."""


@contextmanager
def _recoding(codes: Mapping[Code, Code]) -> Iterator[None]:
    try:
        yield
    except Refusal as refusal:
        refusal.code = codes.get(refusal.code, refusal.code)
        raise


def _require_lead(is_ready: Callable[[], bool]) -> None:
    if not is_ready():
        raise Refusal(Code.UNAVAILABLE, NOT_READY)


@contextmanager
def refusing(is_ready: Callable[[], bool]) -> Iterator[None]:
    """Lets only the leader work, and turns the volume's errors into Refusals."""
    _require_lead(is_ready)
    try:
        yield
    except Damaged as error:
        raise Refusal(Code.FAILED_PRECONDITION, f"{error}: see docs/claims.md") from error
    except OSError as error:
        code = Code.RESOURCE_EXHAUSTED if error.errno == errno.ENOSPC else Code.UNAVAILABLE
        raise Refusal(code, f"the volume fails: {error}; `kubectl gluster status` says why") from error


def attributes(record: Record) -> dict[str, str]:
    """The attributes of the record's PersistentVolume. Holders of all releases accept them."""
    marks = {claims.READ_ONLY_ATTRIBUTE: "true"} if record.is_read_only else {}
    if record.lender:
        marks[claims.OWNER_ATTRIBUTE] = record.lender
    if len(record.modes) > 1:
        marks[claims.MODES_ATTRIBUTE] = ",".join(record.modes)
    if is_single_node(record.modes):
        marks[MULTI_ATTACH_ANNOTATION] = str(record.parameters.multi_attach).lower()
    return {volume_attributes.DIRECTORY: claims.directory(record.shown), **marks}


@dataclass(frozen=True, slots=True)
class Controller:
    provisioner: Provisioner
    is_ready: Callable[[], bool]
    is_ephemeral: Callable[[str], bool] = lambda title: False
    """Whether that claim belongs to a pod. Raises Refusal."""
    resolve_loan: Callable[[Record], Record] = lambda wanted: wanted
    """Makes a borrower of a new claim that asks for it. Raises Refusal."""
    require_consent: Callable[[str], None] = lambda borrower: None
    """Raises Refusal if the owner has withdrawn the share from the borrower with that ID."""
    is_wanted: Callable[[str, str], bool] = lambda title, name: True
    """Whether that claim still exists, and is the one whose volume has that name. Raises Refusal."""
    refusals: dict[str, str] = field(default_factory=dict)
    """Gets the last refusal of each new volume, by its name."""
    _waiters: CallLimiter = field(default_factory=lambda: CallLimiter(AT_ONCE))

    def methods(self) -> dict[str, tuple[Any, Callable[[Any], Any]]]:
        guarded: Mapping[str, Callable[[Any], Any]] = {
            "CreateVolume": self.create_volume,
            "DeleteVolume": self.delete_volume,
            "ControllerExpandVolume": self.expand_volume,
            "ValidateVolumeCapabilities": self.validate,
            "ListVolumes": self.list_volumes,
            "GetCapacity": self.get_capacity,
            "CreateSnapshot": self.create_snapshot,
            "DeleteSnapshot": self.delete_snapshot,
            "ListSnapshots": self.list_snapshots,
        }
        methods = {
            name: _recoding(CODES.get(name, {}))(refusing(self.is_ready)(method))
            for name, method in guarded.items()
        }
        methods["CreateVolume"] = partial(self._noting_refusal, methods["CreateVolume"])
        methods["ControllerGetCapabilities"] = self.get_capabilities
        return {name: (getattr(csi, f"{name}Request"), method) for name, method in methods.items()}

    def _noting_refusal(self, create: Callable[[Any], Any], asked: csi.CreateVolumeRequest) -> Any:
        try:
            answer = create(asked)
        except Refusal as refusal:
            self.refusals[asked.name] = str(refusal)
            raise
        self.refusals.pop(asked.name, None)
        return answer

    def get_capabilities(self, _: object) -> csi.ControllerGetCapabilitiesResponse:
        offered = [csi.ControllerServiceCapability(rpc=_Rpc(type=kind)) for kind in CAPABILITIES]
        return csi.ControllerGetCapabilitiesResponse(capabilities=offered)

    def create_volume(self, asked: csi.CreateVolumeRequest) -> csi.CreateVolumeResponse:
        given(name=asked.name)
        modes, content = _modes(asked.volume_capabilities), asked.volume_content_source
        source, is_restore = (
            content.snapshot.snapshot_id or content.volume.volume_id,
            content.HasField("snapshot"),
        )
        least, most = _range(asked.capacity_range)
        parameters, title = claims.parameters(asked.parameters), _title(asked.parameters, "pvc")
        require_claim = partial(self._require_claim, title, asked.name)
        require_claim()
        if known := self.provisioner.named(asked.name, is_snapshot=False):
            if ("" if known.lender else known.source) != source or not least <= known.size <= (
                most or known.size
            ):
                raise Refusal(Code.ALREADY_EXISTS, f"{asked.name} exists with another size or source")
        elif source:
            needed = self._size_of(source, is_snapshot=is_restore)
            if (least := least or needed) < needed:
                raise Refusal(
                    Code.OUT_OF_RANGE, f"storage {size(least)} is less than the source's {size(needed)}"
                )
        if title and not known and self.is_ephemeral(title):
            parameters = replace(parameters, on_delete=claims.OnDelete.REMOVE, snapshots="")
        wanted = Record(
            name=asked.name,
            size=least or min(DEFAULT_SIZE, most or DEFAULT_SIZE),
            created=self.provisioner.clock(),
            title=title,
            parameters=parameters,
            modes=modes,
            options=tuple(asked.volume_capabilities[0].mount.mount_flags),
            source=source,
            is_view=is_restore and modes == ("ReadOnlyMany",),
        )
        if known and known.lender:  # its owner has consented
            wanted = known
        elif title and not known:
            wanted = self.resolve_loan(wanted)
        with self._waiters.timeout(CLONE_SECONDS, hangs=False) if source else nullcontext(0.0) as seconds:
            return csi.CreateVolumeResponse(
                volume=_volume(self.provisioner.create(wanted, seconds, require_claim))
            )

    def _require_claim(self, title: str, name: str) -> None:
        """The provisioner asks for the volume of a deleted PVC until it gets that, or a final error."""
        is_deleted = title and not self.is_wanted(title, name)
        _require_lead(self.is_ready)  # a copy or a slow API server may have outlasted the lease
        if is_deleted and self.provisioner.abandon(name):
            raise Refusal(Code.NOT_FOUND, f"PVC {title} was deleted before it was bound")

    def delete_volume(self, asked: csi.DeleteVolumeRequest) -> csi.DeleteVolumeResponse:
        given(volume_id=asked.volume_id)
        self.provisioner.delete(asked.volume_id, is_snapshot=False)
        return csi.DeleteVolumeResponse()

    def expand_volume(self, asked: csi.ControllerExpandVolumeRequest) -> csi.ControllerExpandVolumeResponse:
        wanted = next(filter(None, _range(asked.capacity_range)), 0)
        given(volume_id=asked.volume_id, capacity_range=wanted)
        record = self.provisioner.expand(asked.volume_id, wanted)
        return csi.ControllerExpandVolumeResponse(capacity_bytes=record.size)

    def validate(
        self, asked: csi.ValidateVolumeCapabilitiesRequest
    ) -> csi.ValidateVolumeCapabilitiesResponse:
        given(volume_id=asked.volume_id, volume_capabilities=asked.volume_capabilities)
        self.provisioner.ready(asked.volume_id, is_snapshot=False)
        answer = csi.ValidateVolumeCapabilitiesResponse()
        try:
            _modes(asked.volume_capabilities)
            answer.confirmed.volume_capabilities.extend(asked.volume_capabilities)
        except Refusal as refusal:
            answer.message = str(refusal)
        return answer

    def list_volumes(self, asked: csi.ListVolumesRequest) -> csi.ListVolumesResponse:
        page, token = _page(self._ready(is_snapshot=False), asked.starting_token, asked.max_entries)
        entries = [csi.ListVolumesResponse.Entry(volume=_volume(record)) for record in page]
        return csi.ListVolumesResponse(entries=entries, next_token=token)

    def get_capacity(self, _: object) -> csi.GetCapacityResponse:
        allowed, found = self.provisioner.allowed(), os.statvfs(self.provisioner.store.root)
        left = found.f_bavail * found.f_frsize if allowed is None else allowed - self.provisioner.promised()
        return csi.GetCapacityResponse(available_capacity=max(0, left))

    def create_snapshot(self, asked: csi.CreateSnapshotRequest) -> csi.CreateSnapshotResponse:
        given(name=asked.name, source_volume_id=asked.source_volume_id)
        parameters = claims.parameters(asked.parameters)
        known = self.provisioner.named(asked.name, is_snapshot=True)
        if known and known.source != asked.source_volume_id:
            raise Refusal(Code.ALREADY_EXISTS, f"{asked.name} is a snapshot of {known.source}")
        if "/" in asked.source_volume_id:
            raise invalid(f"{asked.source_volume_id} is a static PVC: only provisioned ones have snapshots")
        wanted = known or Record(
            name=asked.name,
            size=self._size_of(asked.source_volume_id, is_snapshot=False),
            created=self.provisioner.clock(),
            title=_title(asked.parameters, "volumesnapshot"),
            is_snapshot=True,
            parameters=parameters,
            source=asked.source_volume_id,
        )
        record = self.provisioner.create(wanted, WAIT_SECONDS, partial(_require_lead, self.is_ready))
        return csi.CreateSnapshotResponse(snapshot=_snapshot(record))

    def delete_snapshot(self, asked: csi.DeleteSnapshotRequest) -> csi.DeleteSnapshotResponse:
        given(snapshot_id=asked.snapshot_id)
        self.provisioner.delete(asked.snapshot_id, is_snapshot=True)
        return csi.DeleteSnapshotResponse()

    def list_snapshots(self, asked: csi.ListSnapshotsRequest) -> csi.ListSnapshotsResponse:
        found = [
            record
            for record in self._ready(is_snapshot=True)
            if asked.snapshot_id in ("", record.id) and asked.source_volume_id in ("", record.source)
        ]
        page, token = _page(found, asked.starting_token, asked.max_entries)
        entries = [csi.ListSnapshotsResponse.Entry(snapshot=_snapshot(record)) for record in page]
        return csi.ListSnapshotsResponse(entries=entries, next_token=token)

    def _size_of(self, source: str, *, is_snapshot: bool) -> int:
        """Of the source of a new clone or snapshot. Raises Refusal if it may not be copied."""
        record = self.provisioner.ready(source, is_snapshot=is_snapshot)
        if record.lender:
            self.require_consent(record.id)
        return self.provisioner.with_files(record).size

    def _ready(self, *, is_snapshot: bool) -> list[Record]:
        known = (record for record in self.provisioner.store.all() if not record.aside)
        return [one for one in known if one.state is State.READY and one.is_snapshot == is_snapshot]


def _modes(capabilities: Sequence[csi.VolumeCapability]) -> tuple[str, ...]:
    """Returns Kubernetes' names of the access modes. Refuses now what no node could mount later."""
    given(volume_capabilities=capabilities)
    for capability in capabilities:
        mount_options.normal(capability.mount.mount_flags)
    return tuple(dict.fromkeys(MODES.get(access_mode(one), "ReadWriteOnce") for one in capabilities))


def _range(asked: csi.CapacityRange) -> tuple[int, int]:
    least, most = asked.required_bytes, asked.limit_bytes
    if least < 0 or most < 0 or 0 < most < least:
        raise Refusal(Code.OUT_OF_RANGE, f"no size is at least {least} and at most {most} bytes")
    return least, most


def _title(parameters: Mapping[str, str], kind: str) -> str:
    found = [parameters.get(f"csi.storage.k8s.io/{kind}/{part}", "") for part in ("namespace", "name")]
    return "/".join(found) if all(found) else ""


def _page(found: Sequence[Record], token: str, most: int) -> tuple[Sequence[Record], str]:
    """The token is the ID at which the page begins, so a deletion between two pages skips nothing."""
    if token and not token.startswith("from-"):
        raise Refusal(Code.ABORTED, f"starting_token {token!r} is not from an earlier answer")
    rest = [record for record in found if record.id >= token.removeprefix("from-")]
    return (rest[:most], f"from-{rest[most].id}") if 0 < most < len(rest) else (rest, "")


def _volume(record: Record) -> csi.Volume:
    volume = csi.Volume(volume_id=record.id, capacity_bytes=record.size, volume_context=attributes(record))
    if record.source.startswith("snapshot-"):
        volume.content_source.snapshot.snapshot_id = record.source
    elif record.source and not record.is_view:
        volume.content_source.volume.volume_id = record.source
    return volume


def _snapshot(record: Record) -> csi.Snapshot:
    snapshot = csi.Snapshot(
        snapshot_id=record.id, source_volume_id=record.source, size_bytes=record.size, ready_to_use=True
    )
    snapshot.creation_time.FromDatetime(record.created)
    return snapshot
