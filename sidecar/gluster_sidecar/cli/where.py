"""Which sets hold a file or folder: asked of a client that has the volume mounted.

Every machine has a pod with the FUSE processes of its other pods (`csi.hold`). There GlusterFS tells on which
bricks an entry is, by an attribute that is on no disk. A client may hang, and whoever looks into its mount
then does not end: so this takes the same lock as all who look there, and there is one such process at most.
"""

from __future__ import annotations

import posixpath
import re
from collections.abc import Collection
from typing import Final

from gluster_sidecar.contract import CLIENT, CLIENT_CONTAINER, CLIENT_FOLDER

from .source import Source, Unavailable

ATTRIBUTE: Final = "trusted.glusterfs.pathinfo"
MOST_PODS: Final = 3
"""That are asked for a mount of the volume."""
TOGETHER: Final = ("sh", "-c", '"$@" 2>&1; true', "sh")
"""What a command says of its failure is the answer: kubectl tells the number of the status alone."""
_IN_TURN: Final = ("flock", "--timeout=2")
_IN_TIME: Final = ("timeout", "--signal=KILL", "5")
_ASK: Final = ("getfattr", "--no-dereference", "--absolute-names", "--only-values", f"--name={ATTRIBUTE}")


def path_of(what: str) -> str:
    """A path of the volume, without its first slash; empty for the whole of it. Raises Unavailable.

    >>> path_of("/teams//a/x/"), path_of("/")
    ('teams/a/x', '')
    """
    if ".." in what.split("/"):
        raise Unavailable(f"{what}: a path of the volume has no `..`")
    return posixpath.normpath(f"/{what}").strip("/")


def sets_of(said: str) -> tuple[int, ...]:
    """Numbers of the sets, as the status has them; none for anything but that attribute.

    >>> sets_of("(<DISTRIBUTE:data-dht> (<REPLICATE:data-replicate-1> <POSIX(/data/brick):m3:/data/x>))")
    (2,)
    >>> sets_of("x: No such file or directory")
    ()
    """
    return tuple(sorted({1 + int(number) for number in re.findall(r"<REPLICATE:\S+-replicate-(\d+)>", said)}))


def mount_of(volume: str, mounts: str) -> str:
    """Where a client of the volume has it, by the text of /proc/self/mounts; empty if none has.

    >>> mount_of("data", "10.0.0.1:/data /run/gluster-clients/0a1b fuse.glusterfs rw 0 0")
    '/run/gluster-clients/0a1b'
    """
    for source, place, kind, *_ in (line.split() for line in mounts.splitlines()):
        ours = kind == "fuse.glusterfs" and place.startswith(f"{CLIENT_FOLDER}/")
        if ours and source.endswith(f":/{volume}"):
            return place
    return ""


def sets_with(source: Source, volume: str, path: str, machines: Collection[str]) -> tuple[int, ...]:
    """The sets on which the entry is. `machines`: where pods use the volume. Raises Unavailable."""
    pods = sorted(pod for machine, pod in client_pods(source).items() if machine in machines)
    for pod in pods[:MOST_PODS]:
        mounts = source.execute(pod, CLIENT_CONTAINER, ("cat", "/proc/self/mounts"))
        if place := mount_of(volume, mounts):
            command = (*TOGETHER, *_IN_TURN, f"{place}.turn", *_IN_TIME, *_ASK, "--", f"{place}/{path}")
            said = source.execute(pod, CLIENT_CONTAINER, command)
            if sets := sets_of(said.replace(f"/{path}>", ">")):  # a name may look like anything
                return sets
            why = said.strip().splitlines()[-1:] or [f"volume {volume} does not answer there"]
            raise Unavailable(f"pod {pod}: {why[0].removeprefix('getfattr: ').removeprefix(place)}")
    raise Unavailable("no pod uses the volume now, so no client has it mounted")


def client_pods(source: Source) -> dict[str, str]:
    """Returns the name of the running client pod of each machine. Raises Unavailable."""
    found, query = dict[str, str](), {"labelSelector": f"name={CLIENT}"}
    for item in source.get(f"/api/v1/namespaces/{source.namespace}/pods", query).get("items") or ():
        match item:
            case {
                "metadata": {"name": str(name)},
                "spec": {"nodeName": str(machine)},
                "status": {"phase": "Running"},
            }:
                found[machine] = name
    return found
