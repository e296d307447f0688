"""Makes this copy of an entry the source of a heal.

GlusterFS heals only marked entries, so an unmarked difference stays forever. `kubectl gluster scrub`
therefore runs this in the `glusterd` container of a node that has the good copy of an entry:

    python3 -m gluster_sidecar.daemon.blame VOLUME BRICK PATH OPERATION OTHER_BRICK...

OPERATION is `contents`, `attributes` or `names` (the names in a folder). It prints `Done` as JSON.
"""

from __future__ import annotations

import os
from collections.abc import Sequence

from gluster_sidecar.common.gluster.gfid import gfid_at
from gluster_sidecar.contract.tools import Done
from gluster_sidecar.errors import SidecarError

from .blame import LACKS, blame, names_of
from .checksums.store import Store


def main(words: Sequence[str]) -> Done:
    try:
        volume, brick, path, operation, *others = words
        blame(os.path.realpath(brick), path, LACKS[operation], names_of(volume, others))
        if operation == "contents":  # the operator's choice overrules the checksums
            Store(brick).forget(os.lstat(brick + path).st_ino, gfid_at(brick + path))
    except (SidecarError, OSError, KeyError, ValueError) as error:
        return Done(str(error))
    return Done()
