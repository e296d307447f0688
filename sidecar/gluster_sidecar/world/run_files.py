"""What the two containers of a pod tell each other, in files under the `/run` that they share."""

from __future__ import annotations

from pathlib import Path
from typing import Final

from gluster_sidecar.contract import RUN_DIRECTORY

_FOLDER: Final = f"{RUN_DIRECTORY}/gluster-sidecar"

START_FILE: Final = f"{_FOLDER}/start.json"
"""From the sidecar: names are in the hosts file and glusterd may start. `MemberKey.UUID` and
`MemberKey.OP_VERSION` in it are what a blank disk of a known node gets back, or null."""
RIGHT_BRICKS: Final = "rightBricks"
"""Key in that file: `planner.unclean.right_bricks`, with spaces between them."""

LIFE_FILE: Final = f"{_FOLDER}/life"
"""The daemon's own: as `durable.life`."""

UNCLEAN_FILE: Final = f"{_FOLDER}/unclean.json"
"""From the daemon, at each start of it: `model.Unclean`, or `null` after a clean stop. Only then may the
sidecar write `START_FILE`."""

MARK_FILE: Final = f"{_FOLDER}/mark.json"
"""From the sidecar: what the daemon shall mark, a list of `model.Marking`."""

MARKED_FILE: Final = f"{_FOLDER}/marked"
"""From the daemon: those that it has done, in the form of `MemberKey.MARKED`."""

RESTART_FILE: Final = f"{_FOLDER}/restart"
"""From the sidecar: the daemon shall restart glusterd, which starts bricks that died and leaves those that
run. The daemon renames it once the old glusterd has ended."""
YIELD: Final = "yield"
"""In that file: before that start, glusterd's configuration of the volume gives way to that of its peers."""

END_FILE: Final = f"{_FOLDER}/end"
"""From the sidecar: the process (`Own.processes`) of a brick that the daemon shall end, for its disk hangs.
The daemon removes it."""

BRICKS_FILE: Final = f"{_FOLDER}/bricks"
"""From the daemon: which bricks run and have answered, `PROCESS PATH` a line. Only in its container can their
processes be seen, and to ask glusterd takes the lock of the whole pool."""

SERVICE_FILE: Final = f"{_FOLDER}/service.json"
"""From the daemon: what else it knows of the node's parts, as `model.Service`."""

BLAMES_FILE: Final = f"{_FOLDER}/blames"
"""From the daemon: which copies the bricks blame (`evidence.Teller`). Only its container may read the
marks."""

UNMOVED_FILE: Final = f"{_FOLDER}/unmoved.json"
"""From the daemon: files that the last move of data left on this node, and why: a list of sentences. Only its
container has the log."""

STRANDED_FILE: Final = f"{_FOLDER}/stranded.json"
"""From the daemon: `Own.stranded`, as by `format_left`."""

REPLACED_FILE: Final = f"{_FOLDER}/replaced"
"""From the sidecar: `planner.replaced.fenced`, one brick a line. The brick reads it whenever a client
connects."""

MACHINES_FILE: Final = f"{_FOLDER}/machines"
"""From the sidecar: addresses of the cluster's machines, one a line."""

RULES_FILE: Final = f"{_FOLDER}/rules.nft"
"""The daemon's own: what it told nftables last."""

PROBLEM_FILE: Final = f"{_FOLDER}/problem"
"""From the daemon: why glusterd may not start on this disk; one line for an operator."""


def put(file: Path, text: str) -> None:
    """Writes one of them so that the other container never reads the half of it. Raises OSError."""
    file.parent.mkdir(exist_ok=True)
    draft = file.with_suffix(".new")
    draft.write_text(text)
    draft.rename(file)
