"""Compares the bricks of each replica set on their disks. A client would read one copy only."""

from __future__ import annotations

import hashlib
import json
import os
import stat
from collections.abc import Iterator
from pathlib import Path

from gluster_sidecar.common.gluster.gfid import ELSEWHERE, GFID, MARK

from lab.waiting import wait_for
from tests.integration.observations import bricks
from tests.integration.pool import Pool
from tests.waiting import PATIENCE

Facts = dict[tuple[str, str], object]
"""Values by file path and property."""


def await_alike(pool: Pool) -> None:
    """Waits until every regular file has the same content and attributes on all bricks of its set, and no
    copy is marked for healing. Raises LabError with the differences."""
    wait_for(
        "the copies are alike", lambda: not differences(pool), PATIENCE, lambda: str(differences(pool)[:9])
    )


def differences(pool: Pool) -> list[str]:
    shape = json.loads(pool.data("gluster-status").get("shape") or "null")
    if shape is None:
        return ["the volume is not known"]
    try:
        held = [(node, _facts(pool.files(node) / path[1:])) for node, (path, _) in bricks(pool).items()]
    except OSError as error:  # a heal may be at work
        return [str(error)]
    sets = (held[i : i + shape["replica"]] for i in range(0, len(held), shape["replica"]))
    return [line for one in sets for line in _of_set(one, arbiter=shape["arbiter"])]


def _of_set(one: list[tuple[int, Facts]], *, arbiter: bool) -> Iterator[str]:
    for key in sorted({key for _, facts in one for key in facts}):
        path, about = key
        values = {
            node: facts.get(key) for node, facts in (one[:-1] if arbiter and about == "content" else one)
        }
        if about.startswith(MARK) or len(set(values.values())) > 1:
            yield f"{path}, {about} by node: {values}"


def _facts(brick: Path) -> Facts:
    found: Facts = {}
    tops = [top for top in brick.iterdir() if not top.name.startswith(".glusterfs")]
    for file in (file for top in tops for file in (top, *top.rglob("*"))):
        seen, path = file.lstat(), str(file.relative_to(brick))
        if not stat.S_ISREG(seen.st_mode) or ELSEWHERE in (names := os.listxattr(file)):
            continue
        found[path, "content"] = hashlib.sha256(file.read_bytes()).hexdigest()
        found[path, "mode and owner"] = seen.st_mode, seen.st_uid, seen.st_gid
        for name in names:
            if (name == GFID or name.startswith((MARK, "user."))) and any(value := os.getxattr(file, name)):
                found[path, name] = value
    return found
