"""Finds the sets that hold a file or folder, by querying a client that has the volume mounted.

Every Kubernetes node has a pod that runs the FUSE processes for its other pods (`csi.hold`). There GlusterFS
reports the bricks of an entry in a virtual extended attribute. A process that accesses the mount of a hung
client never exits. So the query takes the same lock as every other access there, and at most one process gets
stuck.
"""

from __future__ import annotations

import posixpath
import re
from collections.abc import Collection
from typing import Final

from gluster_sidecar.common.kube.access import Source, Unavailable
from gluster_sidecar.common.kube.parse.claims import claims
from gluster_sidecar.common.kube.parse.client_pods import client_pod
from gluster_sidecar.contract import CLIENT, CLIENT_CONTAINER, CLIENT_FOLDER
from gluster_sidecar.contract.claims import CLIENT_SUFFIX, is_provisioned
from gluster_sidecar.contract.tools import TOGETHER
from gluster_sidecar.operations.lookup import VOLUMES

PATH: Final = "NAMESPACE/PVC[/PATH]|/PATH"
ATTRIBUTE: Final = "trusted.glusterfs.pathinfo"
MOST_PODS: Final = 3
"""The maximum number of client pods to search for a mount of the volume."""
_IN_TURN: Final = ("flock", "--timeout=2")
_IN_TIME: Final = ("timeout", "--signal=KILL", "5")
_ASK: Final = ("getfattr", "--no-dereference", "--absolute-names", "--only-values", f"--name={ATTRIBUTE}")


def path_of(what: str) -> str:
    """Normalizes a path in the volume: no leading slash, and empty for the root. Raises Unavailable.

    >>> path_of("/teams//a/x/"), path_of("/")
    ('teams/a/x', '')
    """
    if ".." in what.split("/"):
        raise Unavailable(f"{what}: a path of the volume has no `..`")
    return posixpath.normpath(f"/{what}").strip("/")


def resolve(source: Source, what: str) -> str:
    """Turns an argument of the form `PATH` into an absolute path in the volume. Raises Unavailable."""
    if what.startswith("/"):
        return f"/{path_of(what)}"
    title, rest = "/".join(what.split("/")[:2]), "/".join(what.split("/")[2:])
    for claim in claims(source.get(VOLUMES, {})["items"], source.namespace):
        if claim.title == title:
            return f"/{path_of(f'{claim.folder}/{rest}')}"
    raise Unavailable(f"this storage has no PVC {title}: give NAMESPACE/PVC[/PATH], or /PATH in the volume")


def sets_of(said: str) -> tuple[int, ...]:
    """Parses `ATTRIBUTE` into set numbers as `status` shows them. Returns none for any other text.

    >>> sets_of("(<DISTRIBUTE:data-dht> (<REPLICATE:data-replicate-1> <POSIX(/data/brick):m3:/data/x>))")
    (2,)
    >>> sets_of("x: No such file or directory")
    ()
    """
    return tuple(sorted({1 + int(number) for number in re.findall(r"<REPLICATE:\S+-replicate-(\d+)>", said)}))


def mount_of(volume: str, mounts: str, path: str = "") -> str:
    """Finds a client's mount that shows the path, in the text of /proc/self/mounts; empty if there is none.

    >>> mount_of("data", "10.0.0.1:/data /run/gluster-clients/0a1b fuse.glusterfs rw 0 0")
    '/run/gluster-clients/0a1b'
    >>> mount_of("data", "n:/data /run/gluster-clients/0a1b fuse.glusterfs rw 0 0", ".gluster-claims/pvc-1")
    ''
    """
    for source, place, kind, *_ in (line.split() for line in mounts.splitlines()):
        ours = kind == "fuse.glusterfs" and place.startswith(f"{CLIENT_FOLDER}/")
        shows = place.endswith(CLIENT_SUFFIX) or not is_provisioned(path)
        if ours and shows and source.endswith(f":/{volume}"):
            return place
    return ""


def sets_with(source: Source, volume: str, path: str, node_names: Collection[str]) -> tuple[int, ...]:
    """Returns the sets that hold the entry. `node_names` run pods that use the volume. Raises Unavailable."""
    pods = sorted(pod for node_name, pod in client_pods(source).items() if node_name in node_names)
    for pod in pods[:MOST_PODS]:
        mounts = source.execute(pod, CLIENT_CONTAINER, ("cat", "/proc/self/mounts"))
        if place := mount_of(volume, mounts, path):
            command = (*TOGETHER, *_IN_TURN, f"{place}.turn", *_IN_TIME, *_ASK, "--", f"{place}/{path}")
            said = source.execute(pod, CLIENT_CONTAINER, command)
            if sets := sets_of(said.replace(f"/{path}>", ">")):  # a file name could mimic the syntax
                return sets
            why = said.strip().splitlines()[-1:] or [f"volume {volume} does not answer there"]
            raise Unavailable(f"pod {pod}: {why[0].removeprefix('getfattr: ').removeprefix(place)}")
    raise Unavailable("no pod uses the volume now, so no client has it mounted")


def client_pods(source: Source) -> dict[str, str]:
    """Returns the name of the running client pod of each Kubernetes node. Raises Unavailable."""
    found, query = dict[str, str](), {"labelSelector": f"name={CLIENT}"}
    for item in source.get(f"/api/v1/namespaces/{source.namespace}/pods", query).get("items") or ():
        match item:
            case {
                "metadata": {"name": str(name)},
                "spec": {"nodeName": str(node_name)},
                "status": {"phase": "Running"},
            } if node_name not in found or client_pod(item).is_ready:  # not one that waits to take over
                found[node_name] = name
    return found
