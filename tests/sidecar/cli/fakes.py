"""Stand-ins for the storage nodes and the Kubernetes objects that commands work on."""

from __future__ import annotations

import json
import uuid
from collections.abc import Callable, Mapping
from copy import deepcopy
from pathlib import Path
from typing import Any

from gluster_sidecar.codec import encode
from gluster_sidecar.common.kube.access import Changed, Unavailable
from gluster_sidecar.status.overview import status
from gluster_sidecar.storage_node.tools import versions

from tests.sidecar.objects import Object, Written
from tests.sidecar.status import states
from tests.sidecar.storage_node.planner.worlds import one_copy_in_doubt
from tests.sidecar.world import NAMESPACE, brick

VIEW = status(states.healthy())


class Nodes:
    """Answers `kubectl exec` from folders: the disk of node N is `disks/N`."""

    namespace = "default"

    def __init__(self, disks: Path) -> None:
        self.disks = disks
        self.listed: Mapping[int, Mapping[str, str]] = {}
        """By node, the entries that GlusterFS says are in split-brain: paths by GFID."""
        self.silent = set[int]()
        self.says = "Healed {}.\n"
        self.damaged = set[str]()
        """The paths whose heal fails, although GlusterFS says that it has healed them."""
        self.healed = list[tuple[str, ...]]()

    def execute(self, pod: str, container: str, words: tuple[str, ...], seconds: float) -> str:
        node = int(pod.split("-")[1])
        assert container == "glusterd"
        if node in self.silent:
            raise Unavailable("kubectl has not answered for 30 s")
        if "gluster_sidecar.tools.versions" in words:
            question, path, *rest = words[words.index("gluster_sidecar.tools.versions") + 1 :]
            disk = str(self.disks / str(node))
            answer = json.dumps(encode(versions.main([question, path.replace("/data", disk), *rest])))
            return answer.replace(disk, "/data")
        if words[-1] == "split-brain":
            return f"a warning\n{self.heal_info()}"
        self.healed.append(words[words.index("volume") :])
        if self.says.startswith("Healed") and words[-1] not in self.damaged:
            self.listed = {
                node: {gfid: path for gfid, path in files.items() if words[-1] not in (path, f"gfid:{gfid}")}
                for node, files in self.listed.items()
            }
        return self.says.format(words[-1])

    def list_entry(self, path: str) -> None:
        """Lists the path as being in split-brain in set 2."""
        self.listed = {node: {gfid_of(path): path} for node in (3, 4)}

    def heal_info(self) -> str:
        """Returns the listed entries in the format of glfsheal (heal/src/glfs-heal.c)."""
        bricks = ""
        for node in (1, 2, 3, 4):
            files = self.listed.get(node, {})
            entries = "".join(f'<file gfid="{gfid}">{path}</file>' for gfid, path in files.items())
            known = f"<status>Connected</status><numberOfEntries>{len(files)}</numberOfEntries>"
            away = "<status>Transport endpoint is not connected</status><numberOfEntries>-</numberOfEntries>"
            said = away if node in self.silent else entries + known
            bricks += f'<brick hostUuid="-"><name>{brick(node)}</name>{said}</brick>'
        head = '<?xml version="1.0" encoding="UTF-8" standalone="yes"?>\n'
        return (
            f"{head}<cliOutput><healInfo><bricks>{bricks}</bricks></healInfo><opRet>0</opRet></cliOutput>\n"
        )

    def write(self, node: int, path: str, text: str) -> Path:
        file = self.disks / str(node) / "brick" / path
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text)
        return file


def gfid_of(name: str) -> str:
    return str(uuid.uuid5(uuid.NAMESPACE_URL, name))


class Stored:
    """Kubernetes, in which node 4 has lost its disk and node 3 may lack writes."""

    namespace = NAMESPACE

    def __init__(self) -> None:
        self.objects = Written(one_copy_in_doubt()).objects()
        for item in self.objects.maps:
            item["metadata"]["resourceVersion"] = "1"
        self.before_write: Callable[[], None] = lambda: None

    def get(self, path: str, query: object) -> Object:
        kinds = {"configmaps": "maps", "pods": "pods", "events": "events", "nodes": "kube_nodes"}
        kind = path.rpartition("/")[2]
        if kind in kinds:
            return {"items": deepcopy(getattr(self.objects, kinds[kind]))}
        return self.objects.lease or {}

    def member(self, node: int) -> Any:
        return next(m for m in self.objects.maps if m["metadata"]["name"] == f"gluster-member-{node}")

    def writes(self, node: int, **data: str) -> None:
        """Updates the node's member as its sidecar would."""
        item = self.member(node)
        item["data"] |= data
        item["metadata"]["resourceVersion"] += "1"

    def merge(self, name: str, change: Any, kind: str = "configmaps") -> None:
        before, self.before_write = self.before_write, lambda: None
        before()
        item = self.member(int(name.rpartition("-")[2]))
        now = item["metadata"]["resourceVersion"]
        if change["metadata"].get("resourceVersion", now) != now:
            raise Changed("the object has been modified")
        item["metadata"]["annotations"] = change["metadata"]["annotations"]

    @property
    def annotated(self) -> object:
        return self.member(3)["metadata"].get("annotations")
