"""Parses glusterd's XML answers into the model. Pure; fields are read by name, never matched by substring.

The formats are those of GlusterFS 11 (cli/src/cli-xml-output.c).
"""

from __future__ import annotations

import re
import xml.etree.ElementTree as ET
from collections import Counter
from collections.abc import Collection, Iterable
from dataclasses import replace

from gluster_sidecar.common.model import Brick, Peer, Task, TaskState, Volume
from gluster_sidecar.contract import node_of_host
from gluster_sidecar.errors import ObservationError

# `gf_defrag_status_t` of glusterfs (rpc/xdr/src/cli1-xdr.x).
_TASK_STATES = {
    "0": TaskState.STOPPED,
    "1": TaskState.RUNNING,
    "2": TaskState.STOPPED,
    "3": TaskState.DONE,
    "4": TaskState.FAILED,
    # A manual fix-layout, which moves no data.
    "5": TaskState.RUNNING,
    "6": TaskState.STOPPED,
    "7": TaskState.STOPPED,
    "8": TaskState.FAILED,
    # Forgotten because a brick was replaced or reset.
    "9": TaskState.STOPPED,
    "10": TaskState.STOPPED,
}
# `GD_FRIEND_STATE_BEFRIENDED`: "Peer in Cluster" (xlators/mgmt/glusterd/src/glusterd-sm.h).
_BEFRIENDED = "3"
# `GD_FRIEND_STATE_REJECTED`: "Peer Rejected".
_REJECTED = "6"
_STARTED = "1"
_SELF = "localhost"


def _text(element: ET.Element, name: str) -> str:
    found = element.findtext(name)
    if found is None:
        raise ObservationError(f"gluster's answer has no <{name}> in <{element.tag}>")
    return found


def op_version(root: ET.Element) -> str:
    """`volume get all cluster.op-version --xml`: the operating version of the local glusterd."""
    options = {_text(one, "Option"): _text(one, "Value") for one in root.iterfind("volGetopts/Opt")}
    if not options.get("cluster.op-version", "").isdecimal():
        raise ObservationError(f"gluster reports no operating version: {options}")
    return options["cluster.op-version"]


def max_op_version(text: str) -> str:
    """`gluster --version`, which has no XML form: the operating version of that major release."""
    found = re.match(r"glusterfs ([1-9][0-9])\.[0-9]+\s", text)
    if found is None:
        raise ObservationError(f"gluster names no release: {text[:40]!r}")
    return f"{found[1]}0000"


def peers(root: ET.Element) -> dict[str, Peer]:
    """`pool list --xml`: all peers except the local glusterd. The key is the node's host name if the peer has
    it among its names, else its first name."""
    found = {}
    for peer in root.iterfind("peerStatus/peer"):
        if _text(peer, "hostname") == _SELF:
            continue
        names = [_text(peer, "hostname"), *(n.text or "" for n in peer.iterfind("hostnames/hostname"))]
        host = next((name for name in names if node_of_host(name) is not None), names[0])
        found[host] = Peer(
            host=host,
            uuid=_text(peer, "uuid"),
            connected=_text(peer, "connected") == "1",
            in_cluster=_text(peer, "state") == _BEFRIENDED,
            rejected=_text(peer, "state") == _REJECTED,
        )
    return found


def own_uuid(root: ET.Element) -> str:
    """`pool list --xml`: the UUID of the local glusterd.

    `get-state` is not used, because it fails on every node once a brick was replaced (glusterd_get_state of
    11.1 has no name for the state that a rebalance is in from then on).
    """
    for peer in root.iterfind("peerStatus/peer"):
        if _text(peer, "hostname") == _SELF:
            return _text(peer, "uuid")
    raise ObservationError("gluster's pool list lacks the local node")


def volume(root: ET.Element, name: str) -> Volume | None:
    """`volume info all --xml`: the volume of that exact name, or None if there is none."""
    for element in root.iterfind("volInfo/volumes/volume"):
        if _text(element, "name") != name:
            continue
        bricks = []
        for brick in element.iterfind("bricks/brick"):
            host, _, path = _text(brick, "name").partition(":")
            bricks.append(Brick(host, path))
        return Volume(
            name=name,
            started=_text(element, "status") == _STARTED,
            replica=int(_text(element, "replicaCount")),
            bricks=tuple(bricks),
            arbiter=element.findtext("arbiterCount", "0") != "0",
            options={_text(o, "name"): _text(o, "value") for o in element.iterfind("options/option")},
        )
    return None


def with_status(known: Volume, root: ET.Element) -> Volume:
    """Adds `volume status NAME --xml` to the result of `volume info`.

    A brick that the answer omits (its node is down) is not online.
    """
    online = {}
    for node in root.iterfind("volStatus/volumes/volume/node"):
        path = _text(node, "path")
        if path.startswith("/"):  # the list also has the self-heal daemons, named `localhost` or a UUID
            online[f"{_text(node, 'hostname')}:{path}"] = _text(node, "status") == "1"
    rebalance = removal = None
    for task in root.iterfind("volStatus/volumes/volume/tasks/task"):
        kind, state = _text(task, "type"), _TASK_STATES.get(_text(task, "status"))
        if state is None:
            raise ObservationError(
                f"gluster reports a task in state {_text(task, 'status')}, which is not known"
            )
        bricks = tuple(brick.text or "" for brick in task.iterfind("params/brick"))
        seen = Task(id=_text(task, "id"), state=state, bricks=bricks)
        if kind == "Rebalance":
            rebalance = seen
        elif kind == "Remove brick":
            removal = seen
    return replace(
        known,
        bricks=tuple(replace(brick, online=online.get(brick.id, False)) for brick in known.bricks),
        rebalance=rebalance,
        removal=removal,
        detailed=True,
    )


def with_removal(task: Task, root: ET.Element, hosts: Collection[str], me: str) -> Task:
    """`volume remove-brick NAME BRICKS status --xml`: like `with_rebalance`, but a skipped file counts as a
    failure, because it stays on a brick that is being removed."""
    return _result(task, root.find("volRemoveBrick"), hosts, me, ("failures", "skipped"))


def with_rebalance(task: Task, root: ET.Element, hosts: Collection[str], me: str) -> Task:
    """`volume rebalance NAME status --xml`: whether it still runs on any node, how many files have moved, and
    its failures once it has ended. Failures are files that could not be moved, and nodes in `hosts` that have
    not done their share. A file that was skipped because the other disk is fuller is not a failure.

    Each node moves its own share. `volume status` covers only the queried node, and a node whose glusterd
    restarted meanwhile may have forgotten its share ("not started").
    """
    return _result(task, root.find("volRebalance"), hosts, me, ("failures",))


def _result(
    task: Task, answer: ET.Element | None, hosts: Collection[str], me: str, counts: Iterable[str]
) -> Task:
    total = answer.find("aggregate") if answer is not None else None
    if answer is None or total is None:
        raise ObservationError("gluster's answer on a task has no <aggregate>")
    states = {_text(n, "nodeName"): _TASK_STATES.get(_text(n, "status")) for n in answer.iterfind("node")}
    states[me] = states.pop(_SELF, states.get(me))
    idle = sum(states.get(host) is not TaskState.DONE for host in hosts)
    moved = int(_text(total, "files"))
    if TaskState.RUNNING in states.values():
        return replace(task, state=TaskState.RUNNING, moved=moved, scanned=int(_text(total, "lookups")))
    failed = sum(int(_text(total, count)) for count in counts)
    return replace(task, state=TaskState.DONE, failures=failed + idle, moved=moved, partial=idle > 0)


def heals(root: ET.Element) -> dict[str, int | None]:
    """`volume heal NAME info summary --xml`: entries that wait on each brick; None for a brick that
    did not answer."""
    found: dict[str, int | None] = {}
    for brick in root.iterfind("healInfo/bricks/brick"):
        count = (
            _text(brick, "totalNumberOfEntries") if brick.find("totalNumberOfEntries") is not None else "-"
        )
        found[_text(brick, "name")] = int(count) if count.isdecimal() else None
    return found


def clients(root: ET.Element) -> dict[str, dict[str, int]]:
    """`volume status NAME clients --xml`: for each running brick, the number of connections by address."""
    found: dict[str, dict[str, int]] = {}
    for node in root.iterfind("volStatus/volumes/volume/node"):
        if _text(node, "status") != "1":
            continue
        hosts = (_text(client, "hostname") for client in node.iterfind("clientsStatus/client"))
        counts = Counter(host.rpartition(":")[0] for host in hosts)  # each connection has a port of its own
        found[f"{_text(node, 'hostname')}:{_text(node, 'path')}"] = dict(counts)
    return found


def split_brain(root: ET.Element) -> int | None:
    """`volume heal NAME info summary --xml`: the entries in split-brain; None unless all bricks answered."""
    counts = [
        brick.findtext("numberOfEntriesInSplitBrain", "-") for brick in root.iterfind("healInfo/bricks/brick")
    ]
    return sum(map(int, counts)) if counts and all(map(str.isdecimal, counts)) else None


def split_brain_entries(root: ET.Element) -> dict[str, dict[str, str] | None]:
    """`volume heal NAME info split-brain --xml`: for each brick, the paths of its split-brain entries by
    GFID, or None if it did not answer. If GlusterFS cannot resolve a path, it gives the GFID instead."""
    found: dict[str, dict[str, str] | None] = {}
    for brick in root.iterfind("healInfo/bricks/brick"):
        files = {file.get("gfid", ""): file.text or "" for file in brick.iterfind("file")}
        answered = brick.findtext("numberOfEntries", "-").isdecimal()
        found[_text(brick, "name")] = files if answered or files else None
    return found
