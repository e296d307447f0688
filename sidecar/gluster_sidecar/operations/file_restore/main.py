"""`python3 -m gluster_sidecar.file_restore ORDER TERMS`, both as JSON. Its outcome is in its pod's status."""

from __future__ import annotations

import json
import os
import secrets
import time
from contextlib import closing
from functools import partial
from pathlib import Path
from typing import Final

from gluster_sidecar.claims.store.tree import Names
from gluster_sidecar.codec import decode
from gluster_sidecar.contract.amounts import count, size
from gluster_sidecar.operations.changes.aside import Aside
from gluster_sidecar.operations.changes.change import Change
from gluster_sidecar.operations.changes.comparison import NEW, Action, Comparison, Mode, Scope
from gluster_sidecar.operations.changes.entries import look
from gluster_sidecar.operations.changes.errors import ChangeFailed, Refused
from gluster_sidecar.operations.changes.folder_source import FolderSource
from gluster_sidecar.operations.changes.job import Gate, run, say
from gluster_sidecar.operations.changes.plan import Plan, amount
from gluster_sidecar.operations.changes.progress import Progress
from gluster_sidecar.operations.orders import Terms

from .order import CLAIM_FOLDER, SNAPSHOT_FOLDER, FileOrder
from .site import REPLACED_PREFIX, WORK_FOLDER, FolderSite, make_like_parent

OTHER_USER: Final = "name the application's user with --user UID:GID"


def restore(snapshot: Path, claim: Path, order: FileOrder, gate: Gate) -> None:
    """Raises ChangeFailed or OSError."""
    if look(snapshot, order.names) is None:
        raise Refused(f"snapshot {order.snapshot} has no {_shown(order.names)}")
    try:
        if order.into:
            depth, base = max(0, len(order.names) - 1), order.into
            _make_folder(claim, base, order.title, is_dry=gate.terms.dry_run)
        else:
            base = _existing_folder(claim, order.names[:-1], order.title)
            depth = len(base)
        _change(snapshot.joinpath(*order.names[:depth]), claim, base, order.names[depth:], order, gate)
    except PermissionError as error:
        raise ChangeFailed(f"user {os.getuid()} may not change {error.filename!r}: {OTHER_USER}") from error


def _change(top: Path, claim: Path, base: Names, below: Names, order: FileOrder, gate: Gate) -> None:
    """Works in the nearest folder that exists, because its user may have no right to those above."""
    target, progress, skipped = claim.joinpath(*base), Progress(order.title, say), frozenset({(WORK_FOLDER,)})
    replaced = f"{REPLACED_PREFIX}{time.strftime('%Y%m%d-%H%M%S', time.gmtime())}-{secrets.token_hex(2)}"
    site = FolderSite(target, Aside(target / replaced, target))
    source = FolderSource(top, target, progress, True, lambda: None, skipped, below, OTHER_USER)
    scope = Scope(Mode.OVERWRITE if order.overwrite else Mode.ADD, below, skipped)
    with closing(Change(source, site, scope, progress)) as change:
        change.compare()
        plan, comparison, shown = change.plan(), change.comparison, _shown((*base, *below))
        _require_possible(plan, comparison, order, shown)
        if not gate.admits(plan, progress) or plan.is_empty:
            return
        kept, strangers = amount(comparison.target, Action.KEEP), _of_other_users(comparison)
        try:
            change.apply(plan, gate.terms)
        finally:
            if site.replaced.has_files:
                progress.say(
                    f"what was replaced is in {_shown((*base, replaced, 'data'))} until you delete it"
                )
    progress.say(f"restored {shown} from snapshot {order.snapshot}")
    if kept.files:
        progress.say(f"kept {count(kept.files, 'file', 'files')} unlike the snapshot's: {kept.named}")
    if strangers:
        progress.say(
            f"{count(strangers, 'entry', 'entries')} of other users now belong to user {os.getuid()}"
        )


def _require_possible(plan: Plan, comparison: Comparison, order: FileOrder, shown: str) -> None:
    if plan.shortage:
        raise Refused(f"{order.title} lacks {size(plan.shortage)} for that: delete files, or enlarge the PVC")
    kept = amount(comparison.target, Action.KEEP)
    if plan.is_empty and (kept.files or comparison.source.tag_of(comparison.scope.below) == Action.KEEP):
        way = "a folder is never replaced, so add" if order.overwrite else "add --overwrite, or"
        raise Refused(f"{shown} exists, and differs from snapshot {order.snapshot}: {way} --into FOLDER")


def _of_other_users(comparison: Comparison) -> int:
    """Only root can give an entry away."""
    user = os.getuid()
    return sum(entry.owner != user for entry in comparison.source.entries(*NEW)) if user else 0


def _existing_folder(claim: Path, names: Names, title: str) -> Names:
    """Returns as much of the path as exists. Raises Refused if a link or a file is on the way."""
    for depth in range(1, len(names) + 1):
        if (entry := look(claim, names[:depth])) is None:
            return names[: depth - 1]
        if not entry.is_folder:
            raise Refused(f"/{entry.path} in {title} is no folder: rename it, or choose another with --into")
    return names


def _make_folder(claim: Path, names: Names, title: str, *, is_dry: bool) -> None:
    for depth in range(len(_existing_folder(claim, names, title)), len(names)):
        if is_dry:
            raise Refused(f"{_shown(names)} does not exist yet, and a dry run does not create it")
        make_like_parent(claim.joinpath(*names[: depth + 1]))


def _shown(names: Names) -> str:
    return "/" + "/".join(names)


def main(order: str, terms: str) -> int:
    gate, wanted = Gate(decode(Terms, json.loads(terms))), decode(FileOrder, json.loads(order))
    return run(partial(restore, Path(SNAPSHOT_FOLDER), Path(CLAIM_FOLDER), wanted, gate), gate.outcome)
