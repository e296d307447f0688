"""The node's disk: whether glusterd may start on it (invariant `right-disk-only`), and glusterd's state
there."""

from __future__ import annotations

import json
import logging
import shutil
from collections.abc import Mapping
from pathlib import Path
from typing import Final

from gluster_sidecar.common.system import processes
from gluster_sidecar.common.system.atomic import atomic_write
from gluster_sidecar.common.system.mount_table import has_file_labels, mount_type, writable
from gluster_sidecar.errors import SidecarError

log = logging.getLogger(__name__)

STATE: Final = Path("/var/lib/glusterd")
"""Where glusterd and its helpers expect their state. Some of them have this path hard-coded."""
PACKAGED_STATE: Final = Path("/usr/share/gluster-stack/glusterd.d")
"""Option groups and hook scripts of the package, copied to each new disk."""
SYNC_SECONDS: Final = 60
"""How long a sync may take, such as that of the few files copied to a new disk."""


class DiskError(SidecarError):
    """glusterd must not start on this disk."""


def check_disk(disk: Path, owner: Mapping[str, object], mountinfo: str) -> None:
    """Raises DiskError unless `disk` is a mount that belongs to `owner`; notes the owner on a blank disk."""
    if mount_type(mountinfo, str(disk)) in (None, "overlay", "tmpfs"):
        raise DiskError(f"{disk} is not the mount of a disk: glusterd does not start on an empty folder")
    if not writable(str(disk), mountinfo):
        raise DiskError(
            f"{disk} is read-only: see the Kubernetes node's log, repair the disk and delete this pod"
        )
    if has_file_labels(str(disk), mountinfo):
        log.warning(
            "%s has an SELinux label on each file, so each start of this pod may relabel them all: give its"
            " PersistentVolume and StorageClass the mount option context=... (docs/kubernetes.md)",
            disk,
        )
    note = disk / "gluster-node.json"
    if note.exists():
        found = json.loads(note.read_text())
        if found != dict(owner):
            raise DiskError(f"{disk} is the disk of {found}, not of {dict(owner)}: nothing on it is touched")
        return
    draft = note.with_suffix(".new")  # left over if power failed while it was written
    strange = sorted({entry.name for entry in disk.iterdir()} - {"lost+found", draft.name})
    if strange:
        raise DiskError(
            f"{disk} is not blank and not ours, it holds {', '.join(strange[:5])}: nothing is touched"
        )
    with atomic_write(note, draft=draft) as stream:
        json.dump(dict(owner), stream)
        stream.flush()
        sync(disk)
    sync(disk)


def sync(disk: Path) -> None:
    """Makes all writes to the disk so far survive a power cut. Raises DiskError, NoAnswer.

    Syncs the whole file system, because an fsync of each file takes seconds on a new disk.
    """
    answer = processes.run(["sync", "--file-system", str(disk)], SYNC_SECONDS)
    if answer.status != 0:
        raise DiskError(f"{disk} cannot be synced: {answer.errors.strip()}")


def place_state(disk: Path) -> Path:
    """Links `STATE` to a folder on the disk, seeded from the package. Returns that folder."""
    state = disk / "glusterd"
    if not state.exists():
        draft = disk / "glusterd.new"
        shutil.rmtree(draft, ignore_errors=True)  # a copy that an earlier start did not finish
        shutil.copytree(PACKAGED_STATE, draft, symlinks=True)
        (draft / "glusterd.info").unlink(missing_ok=True)
        sync(disk)  # a power cut must not leave the folder with empty files in it
        draft.rename(state)
        sync(disk)
    if not STATE.is_symlink():
        shutil.rmtree(STATE, ignore_errors=True)
        STATE.symlink_to(state)
    return state
