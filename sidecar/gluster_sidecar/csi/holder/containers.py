"""Reads the mounts of the node's running containers from /proc."""

from __future__ import annotations

import os
from collections.abc import Collection, Iterator
from pathlib import Path, PurePosixPath

from gluster_sidecar.common.system.mount_table import Mount, parse


def namespaces() -> Iterator[list[Mount]]:
    """Yields the mounts of each mount namespace that a process is in."""
    seen = set[int]()
    for process in filter(str.isdecimal, os.listdir("/proc")):
        try:
            namespace = os.stat(f"/proc/{process}/ns/mnt").st_ino
            if namespace not in seen:
                table = parse(os.fsdecode(Path(f"/proc/{process}/mountinfo").read_bytes()))
                seen.add(namespace)
                yield table
        except OSError:
            continue  # the process has exited


def pod_still_mounts(target: str, devices: Collection[str]) -> bool:
    """Whether a container of the target's pod has one of these devices mounted.

    The kubelet gives each container its pod's hosts file. Not every kubelet gives a pod a cgroup.
    """
    hosts = f"/{PurePosixPath(target).parents[3].name}/etc-hosts"
    return any(
        any(mount.device in devices for mount in table)
        for table in namespaces()
        if any(mount.point == "/etc/hosts" and mount.root.endswith(hosts) for mount in table)
    )
