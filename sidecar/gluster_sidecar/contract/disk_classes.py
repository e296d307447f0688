"""Which CSI driver serves a StorageClass or a disk, and how small the clouds' disks may be."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from typing import Any, Final

Object = Mapping[str, Any]

API: Final = "/apis/storage.k8s.io/v1"
GOOGLE: Final = "pd.csi.storage.gke.io"
AWS: Final = "ebs.csi.aws.com"
AWS_AUTO_MODE: Final = "ebs.csi.eks.amazonaws.com"
AZURE: Final = "disk.csi.azure.com"
OPENSTACK: Final = "cinder.csi.openstack.org"
FILE_SYSTEM_PARAMETER: Final = "csi.storage.k8s.io/fstype"
_IN_TREE: Final = {
    "kubernetes.io/aws-ebs": AWS,
    "kubernetes.io/azure-disk": AZURE,
    "kubernetes.io/cinder": OPENSTACK,
    "kubernetes.io/gce-pd": GOOGLE,
    "kubernetes.io/portworx-volume": "pxd.portworx.com",
    "kubernetes.io/vsphere-volume": "csi.vsphere.vmware.com",
}
"""Kubernetes hands the work of these provisioners to a CSI driver."""
_IN_TREE_VOLUMES: Final = {
    "awsElasticBlockStore": AWS,
    "azureDisk": AZURE,
    "cinder": OPENSTACK,
    "gcePersistentDisk": GOOGLE,
}
"""The same by a PersistentVolume's field. Only one that was provisioned has the annotation `migrated-to`."""

_EBS_SMALLEST_GB: Final = {"io1": 4, "io2": 4, "sc1": 125, "st1": 125}
_SMALLEST_GB: Final = {
    GOOGLE: {"hyperdisk-balanced": 4, "hyperdisk-extreme": 64, "hyperdisk-throughput": 2048},
    AWS: _EBS_SMALLEST_GB,
    AWS_AUTO_MODE: _EBS_SMALLEST_GB,
}
"""By driver, and by the class's parameter `type`."""
_IOPS_PER_GB: Final = {"hyperdisk-balanced": 500, "hyperdisk-extreme": 1200}
"""Google refuses more. The driver of AWS lowers the figure by itself."""


def csi_driver(storage_class: Object) -> str:
    """Returns the CSI driver that serves the class. It is empty if the provisioner is of another kind.

    >>> [csi_driver({"provisioner": name}) for name in ("kubernetes.io/aws-ebs", "rancher.io/local-path")]
    ['ebs.csi.aws.com', '']
    """
    name = str(_IN_TREE.get(storage_class["provisioner"], storage_class["provisioner"]))
    return name if "." in name and "/" not in name else ""  # a driver's name is a domain


def driver_of_volume(volume: Object) -> str:
    """Returns the CSI driver that attaches a PersistentVolume, or "" if none is known."""
    if csi := volume["spec"].get("csi"):
        return str(csi["driver"])
    return next((driver for kind, driver in _IN_TREE_VOLUMES.items() if kind in volume["spec"]), "")


def missing_driver(storage_class: Object, items: Callable[[str], Sequence[Object]]) -> str:
    """Returns the class's CSI driver if the cluster lacks it, or else "". `items` lists a path of the API.

    A driver need not have a CSIDriver object, and in a pool that is scaled to zero it runs on no node.
    A class may also just be the name of PersistentVolumes that were made by hand, and need no such driver.
    """
    driver = csi_driver(storage_class)
    if not driver or any(item["metadata"]["name"] == driver for item in items(f"{API}/csidrivers")):
        return ""
    running = (
        entry["name"] for node in items(f"{API}/csinodes") for entry in node["spec"].get("drivers") or ()
    )
    if driver in running:
        return ""
    name, volumes = storage_class["metadata"]["name"], items("/api/v1/persistentvolumes")
    of_class = (volume for volume in volumes if volume["spec"].get("storageClassName") == name)
    return "" if any(driver_of_volume(volume) != driver for volume in of_class) else driver


def makes_ext4(storage_class: Object) -> bool:
    """Whether the class names ext4, or names nothing and has a driver that is known to default to it.

    >>> [makes_ext4({"provisioner": name}) for name in (GOOGLE, "rancher.io/local-path")]
    [True, False]
    """
    given = _parameters(storage_class)
    if named := given.get(FILE_SYSTEM_PARAMETER) or given.get("fstype"):
        return named == "ext4"
    return csi_driver(storage_class) in (GOOGLE, AWS, AWS_AUTO_MODE, AZURE, OPENSTACK)


def _parameters(storage_class: Object) -> dict[str, str]:
    return {key.lower(): value.lower() for key, value in (storage_class.get("parameters") or {}).items()}


def smallest_gb(storage_class: Object) -> int:
    """Returns the size of the smallest disk that the class can provide, or 0 if no limit is known."""
    given = _parameters(storage_class)
    disk_type, iops = given.get("type", ""), given.get("provisioned-iops-on-create", "")
    size = _SMALLEST_GB.get(csi_driver(storage_class), {}).get(disk_type, 0)
    if disk_type in _IOPS_PER_GB and iops.isdecimal():
        return max(size, -(-int(iops) // _IOPS_PER_GB[disk_type]))
    return size
