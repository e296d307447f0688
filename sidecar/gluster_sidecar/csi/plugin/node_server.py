"""The Node service of CSI. It handles the protocol's messages and delegates to the holder.

Every method is idempotent, because the kubelet repeats a call whose response it missed.
"""

from __future__ import annotations

import contextlib
from collections.abc import Callable
from dataclasses import dataclass, replace
from typing import Any, Final

from gluster_sidecar.contract import claims, volume_attributes
from gluster_sidecar.contract.refusal import Code, Refusal, invalid
from gluster_sidecar.csi import rpc
from gluster_sidecar.csi.messages import MODES, access_mode, given
from gluster_sidecar.csi.proto import csi_pb2 as csi

from .attacher import Attacher, needs_attachment

Ask = Callable[..., Any]
"""Calls the holder as `ask(method, **words)`. Raises Refusal."""

_Rpc = csi.NodeServiceCapability.RPC
CAPABILITIES: Final = (_Rpc.GET_VOLUME_STATS, _Rpc.VOLUME_CONDITION, _Rpc.VOLUME_MOUNT_GROUP)
_FINAL: Final = (Code.NOT_FOUND, Code.FAILED_PRECONDITION, Code.INTERNAL)
"""After these the kubelet deletes its vol_data.json. If it knows the volume from before a reboot, it can then
never unmount it, and the pod stays Terminating."""


@dataclass(frozen=True, slots=True)
class Node:
    node_name: str
    default_volume: str
    ask: Ask
    attacher: Attacher

    def methods(self) -> dict[str, tuple[Any, Callable[[Any], Any]]]:
        return {
            "NodeStageVolume": (csi.NodeStageVolumeRequest, unsupported),
            "NodeUnstageVolume": (csi.NodeUnstageVolumeRequest, unsupported),
            "NodePublishVolume": (csi.NodePublishVolumeRequest, self.node_publish_volume),
            "NodeUnpublishVolume": (csi.NodeUnpublishVolumeRequest, self.node_unpublish_volume),
            "NodeGetVolumeStats": (csi.NodeGetVolumeStatsRequest, self.node_get_volume_stats),
            "NodeExpandVolume": (csi.NodeExpandVolumeRequest, unsupported),
            "NodeGetCapabilities": (csi.NodeGetCapabilitiesRequest, self.node_get_capabilities),
            "NodeGetInfo": (csi.NodeGetInfoRequest, self.node_get_info),
        }

    def is_ready(self) -> bool:
        """Whether this node's holder responds, because publishing needs it."""
        try:
            self.ask(rpc.PING)
        except Refusal:
            return False
        return True

    def node_get_info(self, _: csi.NodeGetInfoRequest) -> csi.NodeGetInfoResponse:
        return csi.NodeGetInfoResponse(node_id=self.node_name)

    def node_get_capabilities(self, _: csi.NodeGetCapabilitiesRequest) -> csi.NodeGetCapabilitiesResponse:
        capabilities = [csi.NodeServiceCapability(rpc=_Rpc(type=kind)) for kind in CAPABILITIES]
        return csi.NodeGetCapabilitiesResponse(capabilities=capabilities)

    def node_publish_volume(self, asked: csi.NodePublishVolumeRequest) -> csi.NodePublishVolumeResponse:
        given(volume_id=asked.volume_id, target_path=asked.target_path)
        if not asked.HasField("volume_capability"):
            raise invalid("volume_capability is missing")
        capability = asked.volume_capability
        mode = MODES.get(access_mode(capability), "ReadWriteOnce")
        modes = set(asked.volume_context.get(claims.MODES_ATTRIBUTE, mode).split(","))
        use = volume_attributes.read(
            asked.volume_id,
            asked.volume_context,
            capability.mount.mount_flags,
            read_only=asked.readonly or modes == {"ReadOnlyMany"},
            default_volume=self.default_volume,
            group=capability.mount.volume_mount_group,
        )
        is_unshared = claims.is_provisioned(use.directory) and "ReadWriteMany" not in modes
        pod = volume_attributes.pod_of(asked.volume_context)
        attached = self.attacher.attached(asked.target_path, use)
        try:
            if claims.OWNER_ATTRIBUTE in asked.volume_context:
                self.attacher.require_consent(asked.target_path)
            with attached if needs_attachment(modes, use) else contextlib.nullcontext():
                if is_unshared and use.group is not None and not use.read_only:
                    self.ask("regroup", target=asked.target_path, use=use.to_json())
                self._publish(asked, use)
        except Refusal as refusal:
            if pod and refusal.code in _FINAL:
                raise Refusal(Code.UNAVAILABLE, str(refusal)) from refusal
            raise
        if pod:
            with contextlib.suppress(Refusal):  # the pod just gets no Events
                self.ask("name", target=asked.target_path, pod=pod)
        return csi.NodePublishVolumeResponse()

    def _publish(self, asked: csi.NodePublishVolumeRequest, use: volume_attributes.Use) -> None:
        """The runtime keeps a mount read-only if the pod asks for that. Otherwise the client has to."""
        if use.read_only and not asked.readonly:
            use = replace(use, read_only_client=True)
        self.ask("publish", target=asked.target_path, use=use.to_json())

    def node_unpublish_volume(self, asked: csi.NodeUnpublishVolumeRequest) -> csi.NodeUnpublishVolumeResponse:
        given(volume_id=asked.volume_id, target_path=asked.target_path)
        self.ask("unpublish", target=asked.target_path)
        self.attacher.request_sweep()
        return csi.NodeUnpublishVolumeResponse()

    def node_get_volume_stats(self, asked: csi.NodeGetVolumeStatsRequest) -> csi.NodeGetVolumeStatsResponse:
        given(volume_id=asked.volume_id, volume_path=asked.volume_path)
        found = self.ask("stats", path=asked.volume_path)
        if found["wrong"] is not None:
            condition = csi.VolumeCondition(abnormal=True, message=found["wrong"])
            return csi.NodeGetVolumeStatsResponse(volume_condition=condition)
        units = {"bytes": csi.VolumeUsage.BYTES, "inodes": csi.VolumeUsage.INODES}
        return csi.NodeGetVolumeStatsResponse(
            usage=[csi.VolumeUsage(unit=unit, **found[name]) for name, unit in units.items()],
            volume_condition=csi.VolumeCondition(abnormal=False, message="answers"),
        )


def unsupported(asked: object) -> Any:
    """Refuses staging and expansion, for which a node has nothing to do."""
    raise Refusal(Code.UNIMPLEMENTED, f"{type(asked).__name__}: not a capability of this driver")
