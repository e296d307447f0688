"""What the node's and the controller's services share: the Identity service, and checks of requests."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from typing import Any, Final

from gluster_sidecar.contract.refusal import invalid

from .proto import csi_pb2 as csi

VERSION: Final = "1"
_Mode = csi.VolumeCapability.AccessMode
READ_ONLY_MODES: Final = (_Mode.SINGLE_NODE_READER_ONLY, _Mode.MULTI_NODE_READER_ONLY)
MODES: Final = {
    _Mode.MULTI_NODE_MULTI_WRITER: "ReadWriteMany",
    **dict.fromkeys(READ_ONLY_MODES, "ReadOnlyMany"),
}
"""Kubernetes' names. Any other is ReadWriteOnce."""
FILE_SYSTEMS: Final = ("", "glusterfs", "fuse.glusterfs")
_Capability = csi.PluginCapability


@dataclass(frozen=True, slots=True)
class Identity:
    name: str
    is_ready: Callable[[], bool]

    def methods(self) -> dict[str, tuple[Any, Callable[[Any], Any]]]:
        return {
            "GetPluginInfo": (csi.GetPluginInfoRequest, self.get_plugin_info),
            "GetPluginCapabilities": (csi.GetPluginCapabilitiesRequest, self.get_plugin_capabilities),
            "Probe": (csi.ProbeRequest, self.probe),
        }

    def get_plugin_info(self, _: object) -> csi.GetPluginInfoResponse:
        return csi.GetPluginInfoResponse(name=self.name, vendor_version=VERSION)

    def get_plugin_capabilities(self, _: object) -> csi.GetPluginCapabilitiesResponse:
        """CSI wants the same answer from every part of a driver."""
        service = _Capability.Service(type=_Capability.Service.CONTROLLER_SERVICE)
        expansion = _Capability.VolumeExpansion(type=_Capability.VolumeExpansion.ONLINE)
        offered = [_Capability(service=service), _Capability(volume_expansion=expansion)]
        return csi.GetPluginCapabilitiesResponse(capabilities=offered)

    def probe(self, _: object) -> csi.ProbeResponse:
        answer = csi.ProbeResponse()
        answer.ready.value = self.is_ready()
        return answer


def given(**fields: object) -> None:
    """Raises Refusal for the first field that is empty."""
    for name, value in fields.items():
        if not value:
            raise invalid(f"{name} is missing")


def access_mode(capability: csi.VolumeCapability) -> csi.VolumeCapability.AccessMode.Mode:
    """Raises Refusal for a capability that the driver lacks."""
    if capability.WhichOneof("access_type") != "mount":
        raise invalid("volume_capability: only file systems are supported, no block devices")
    if capability.access_mode.mode == csi.VolumeCapability.AccessMode.UNKNOWN:
        raise invalid("volume_capability: access_mode is missing")
    if capability.mount.fs_type not in FILE_SYSTEMS:
        raise invalid(f"volume_capability: fs_type {capability.mount.fs_type} is not supported; leave it out")
    return capability.access_mode.mode
