"""`python3 -m gluster_sidecar.csi.holder.bind_mount`: bind-mounts folders of a client's mount at targets.

It is a separate process because any access to a mount may hang, and a hung thread keeps its locks and cannot
be killed. This process is killed at its timeout. After that it does nothing, even if the volume responds
later.
"""

from __future__ import annotations

import errno
import json
import os
import sys
import time
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Final

from gluster_sidecar.common.system import filesystem, nofollow, processes
from gluster_sidecar.contract.refusal import Code, Refusal
from gluster_sidecar.contract.volume_attributes import Use

from . import fs_group, mounts

AT_ONCE: Final = 100
"""The maximum number of targets per process, because the length of a command line is limited."""


@dataclass(frozen=True, slots=True)
class Shown:
    """The result for one target."""

    refusal: Refusal | None = None
    note: str = ""
    """A warning for the operator about a mount that succeeded."""


def ask(
    place: Path, uses: Mapping[str, Use], without_floor: Sequence[str], seconds: float, lock: Path
) -> dict[str, Shown]:
    """Mounts `uses`, keyed by target, from the client's mount at `place`. Raises FileSystemTimeout."""
    end = time.monotonic() + seconds
    shown: dict[str, Shown] = {}
    for first in range(0, len(uses), AT_ONCE):
        part = dict(list(uses.items())[first : first + AT_ONCE])
        told = {
            "place": str(place),
            "uses": {target: use.to_json() for target, use in part.items()},
            "without_floor": [target for target in without_floor if target in part],
        }
        command = [sys.executable, "-m", __name__, json.dumps(told)]
        with filesystem.turn(lock, end - time.monotonic()) as held:
            try:
                answer = processes.run(command, end - time.monotonic(), holds=[held])
            except processes.NoAnswer as error:
                raise filesystem.FileSystemTimeout(f"no answer within {seconds:.0f} s: {error}") from error
        if answer.status != 0:
            raise Refusal(Code.INTERNAL, f"cannot show {place}: {answer.errors.strip()[-1000:]}")
        found = json.loads(answer.output)
        shown |= {target: _shown(**words) for target, words in found.items()}
    return shown


def _shown(code: str = "", message: str = "", note: str = "") -> Shown:
    return Shown(Refusal(Code(code), message) if code else None, note)


# -- what the child does


def main(told: Mapping[str, Any]) -> dict[str, dict[str, str]]:
    place = Path(told["place"])
    answers = dict[str, dict[str, str]]()
    for target, words in told["uses"].items():
        try:
            note = _show(place, target, Use.from_json(words), floor=target in told["without_floor"])
            answers[target] = {"note": note}
        except Refusal as refusal:
            answers[target] = {"code": refusal.code, "message": str(refusal)}
        except OSError as error:
            answers[target] = {"code": Code.INTERNAL, "message": f"{target}: {error}"}
    return answers


def _show(place: Path, target: str, use: Use, *, floor: bool) -> str:
    handle = _open(place, use)
    try:
        note = _give(handle, use) if floor else ""
        if floor:
            os.makedirs(target, mode=0o750, exist_ok=True)
            mounts.lay_floor(target)
        aside = place.with_name(f"{place.name}.aside")
        mounts.bind(
            f"/proc/self/fd/{handle}",
            target,
            read_only=use.read_only,
            no_exec=use.no_exec,
            no_symlinks=use.no_symlinks,
            scratch=aside,
        )
    finally:
        os.close(handle)
    return note


def _open(place: Path, use: Use) -> int:
    try:
        with nofollow.open_directory(place, (), os.O_PATH) as top:
            # Otherwise the pod would get the folder beneath, and write to the holder's own disk.
            if os.fstat(top).st_dev == place.parent.stat().st_dev:
                raise Refusal(Code.UNAVAILABLE, f"the client of volume {use.volume} has lost its mount")
            return mounts.open_directory(f"/proc/self/fd/{top}/.", use.directory, make=use.make_directory)
    except OSError as error:
        if error.errno in (errno.ENOENT, errno.ENOTDIR) or (
            use.read_only_client and error.errno == errno.EROFS
        ):
            remedy = "recreate the pod" if use.make_directory else 'set makeDirectory to "true"'
            raise Refusal(
                Code.NOT_FOUND, f"volume {use.volume} has no folder {use.directory}: make it, or {remedy}"
            ) from error
        raise Refusal(
            Code.UNAVAILABLE, f"folder {use.directory or '/'} of volume {use.volume}: {error.strerror}"
        ) from error


def _give(folder: int, use: Use) -> str:
    """Assigns an unassigned folder to the pod's fsGroup. Returns a warning if another group owns it."""
    if use.group is None or use.read_only:
        return ""
    try:
        given = fs_group.give(folder, use.group)
    except OSError as error:
        raise Refusal(
            Code.FAILED_PRECONDITION,
            f"fsGroup {use.group}: {use.words()} cannot be given to that group: {error.strerror}",
        ) from error
    return "" if given else f"fsGroup {use.group}: {use.words()} belongs to another group and stays so"


if __name__ == "__main__":
    json.dump(main(json.loads(sys.argv[1])), sys.stdout)
