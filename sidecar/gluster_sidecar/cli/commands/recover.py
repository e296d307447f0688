"""`kubectl gluster recover`: shows what the loss of replica sets costs, asks, and recovers in place."""

from __future__ import annotations

import argparse
import sys
import time
from collections.abc import Sequence
from dataclasses import replace
from functools import partial
from itertools import product
from pathlib import PurePosixPath
from typing import Final

from gluster_sidecar.cli import common
from gluster_sidecar.cli.commands.backup.jobs import Jobs
from gluster_sidecar.cli.commands.job_templates import Template, job_name
from gluster_sidecar.cli.commands.operation import Watcher
from gluster_sidecar.cli.common import Subparsers, UsageError, confirm, print_lines
from gluster_sidecar.common.formats.recovery import Phase, Recovery
from gluster_sidecar.common.kube.access import Source, Unavailable
from gluster_sidecar.common.model import Cluster
from gluster_sidecar.contract import backup
from gluster_sidecar.contract.changes import LOCK_LABEL, RECOVERY
from gluster_sidecar.contract.jobs import JOB_NAME_LABEL
from gluster_sidecar.operations.backup.catalog import title_of
from gluster_sidecar.operations.jobs.runner import JobFailed, exit_code
from gluster_sidecar.operations.orders import HELPER, argument
from gluster_sidecar.operations.recovery.affected import AffectedClaim, loss_table
from gluster_sidecar.operations.recovery.plan import plan_lines
from gluster_sidecar.operations.recovery.survey import PAUSE_SECONDS, Survey
from gluster_sidecar.storage_node.planner.lost_sets import (
    full_copies,
    lost_sets,
    nodes_with_disks,
    remembered_bricks,
)
from gluster_sidecar.storage_node.planner.queries import is_ready, is_reported_lost, the_bricks, the_nodes

COMMAND: Final = ("python3", "-m", "gluster_sidecar.operations.recovery.job")
REPORT_SECONDS: Final = 60.0


def register(commands: Subparsers) -> None:
    parser = commands.add_parser(
        "recover", parents=[common.connection_flags()], help="go on after all disks of a replica set are lost"
    )
    parser.add_argument(
        "--roll-back",
        action="append",
        default=[],
        metavar="[NAMESPACE/]PVC",
        help="make this PVC equal to its backup, and set aside what differs; may be repeated",
    )
    parser.add_argument("--give-up", action="store_true", help="also give up disks that may still come back")
    parser.add_argument("--no-restore", action="store_true", help="only make the files that are left usable")
    parser.add_argument(
        "--foreign-backups",
        action="store_true",
        help="use another storage's backup for each PVC that has none by this storage",
    )
    parser.add_argument("--dry-run", action="store_true", help="only show the plan")
    common.add_yes_flag(parser)


def execute(options: argparse.Namespace) -> int:
    reader = common.connect(options)
    listed = partial(Jobs(reader.source, print_lines).listed, "--prefer-own")
    steps = Survey(reader, listed, not options.no_restore, options.foreign_backups)
    return exit_code(lambda: _recover(steps, options))


def _recover(steps: Survey, options: argparse.Namespace) -> None:
    cluster, wanted = _await_proposal(steps, gives_up=options.give_up)
    last = cluster.notes.recovery
    running = last if last and last.is_running else None
    if running and not options.dry_run:
        _refuse_second(steps.reader.source)
    if running and running.foreign_backups:
        steps = replace(steps, foreign_backups=True)
    if wanted is not None:
        if running:
            owes_files = running.owes_files or running.phase is Phase.FILES
            wanted = replace(wanted, rolled_back=running.rolled_back, owes_files=owes_files)
        planned = _planned(steps, wanted, options)
        if _goes_on(options):
            _ask(options, "Give the lost disks up, and recover?")
            _run(steps, last, planned)
    elif running:
        _resume(replace(steps, restores=steps.restores and running.restores), running, options)
    else:
        print_lines("No replica set is lost. `kubectl gluster status` shows what else may be wrong.")


def _refuse_second(storage: Source) -> None:
    """Spares the plan and the questions. The lock would refuse only after them."""
    query = {"labelSelector": LOCK_LABEL, "fieldSelector": "status.phase=Running"}
    for pod in storage.get(f"/api/v1/namespaces/{storage.namespace}/pods", query)["items"]:
        job = pod["metadata"]["labels"][JOB_NAME_LABEL]
        if job.startswith(RECOVERY) and HELPER not in job and "deletionTimestamp" not in pod["metadata"]:
            log = f"kubectl -n {storage.namespace} logs --follow job/{job}"
            raise Unavailable(f"nothing was changed: another `recover` is running: {log}")


def _run(steps: Survey, last: Recovery | None, wanted: Recovery) -> None:
    storage, backups = steps.reader.source, steps.used_backups()
    own = Template.of_maintenance(storage).without_volume().run_as(RECOVERY).locking(storage, ())
    helpers = [Template.of_backups(storage).locking(storage, ())] if backups else []
    words = (*COMMAND, last.text() if last else "", wanted.text(), *map(argument, (steps.restores, *backups)))
    restore = [*backup.COMMAND, backup.Verb.RESTORE, f"--recovery={wanted.since.isoformat()}"]
    restore += (f"--roll-back={title}" for title in wanted.rolled_back)
    with (watcher := Watcher(Jobs(storage, print_lines))).summing_up():
        watcher.run(
            lambda _: own.job(job_name("recovery"), words),
            lambda name: [helper.job(name + HELPER, restore) for helper in helpers],
        )


def _await_proposal(steps: Survey, *, gives_up: bool) -> tuple[Cluster, Recovery | None]:
    """A leader with a blank disk restarts its glusterd, and reports no volume meanwhile."""
    deadline = time.monotonic() + REPORT_SECONDS
    while True:
        cluster = steps.observe()[0]
        wanted = proposal(cluster, gives_up=gives_up)
        is_unreported = cluster.volume is None and remembered_bricks(cluster)
        if wanted is not None or cluster.notes.is_recovering or not is_unreported:
            return cluster, wanted
        if time.monotonic() >= deadline:
            raise Unavailable(
                "nothing was changed: it is not known whether a replica set is lost, because the leader does"
                " not report the volume. Repeat the command when `kubectl gluster status` shows the volume"
            )
        time.sleep(PAUSE_SECONDS)


def _resume(steps: Survey, recovery: Recovery, options: argparse.Namespace) -> None:
    for name in options.roll_back:
        title_of(name, recovery.rolled_back, "the recovery has begun without --roll-back")
    print_lines(f"The recovery of {recovery.since:%Y-%m-%d %H:%M} UTC has not finished")
    steps.require_roll_backs(recovery)
    if options.dry_run:
        affected = _show_loss(steps, recovery)
        for line in plan_lines(affected, replace(recovery, restores=steps.restores), steps.observe()[1]):
            print_lines(line)
    if abandoned := recovery.rolled_back if options.no_restore else ():
        print_lines(
            f"{', '.join(abandoned)} may stay half rolled back: `kubectl gluster claims set-aside` will list"
            " the files that were taken out."
        )
    if _goes_on(options):
        if abandoned:
            _ask(options, "Go on without the backups?")
        _run(steps, recovery, replace(recovery, foreign_backups=steps.foreign_backups))


def _goes_on(options: argparse.Namespace) -> bool:
    print_lines("All pods lose the volume until the recovery has ended.")
    if options.dry_run:
        print_lines("Nothing was changed, because of --dry-run.")
    return not options.dry_run


def proposal(cluster: Cluster, *, gives_up: bool) -> Recovery | None:
    """Returns the recovery of the bricks that are lost and not given up yet. Raises Unavailable while a disk
    may come back."""
    volume, last = cluster.volume, cluster.notes.recovery
    if volume is None:
        is_gone = any(member.lost for member in cluster.members.values())
        bricks = remembered_bricks(cluster) if is_gone else frozenset()
        sets, unsure = set[int](), nodes_with_disks(cluster)
        if any(is_ready(cluster.pod(node)) for node in unsure):
            return None
    else:
        sets, unsure = set(lost_sets(cluster, volume)), set()
        for number, copies in full_copies(volume) if not cluster.notes.is_recovering else ():
            if number not in sets and all(brick.online is False for brick in copies):
                sets.add(number)
                unsure |= {brick.node or 0 for brick in copies if not is_reported_lost(cluster, brick)}
        bricks = frozenset(brick.id for number in sets for brick in volume.sets[number - 1])
    if bricks <= cluster.notes.given_up:
        return None
    if unsure and not gives_up:
        raise Unavailable(
            f"nothing was changed: the disk of {the_nodes(unsure)} may still come back. Bring it back, or"
            f" give the storage node a blank one (docs/how-to/replace-disk.md), or add --give-up"
        )
    if volume is not None and last is not None and cluster.notes.given_up:
        bricks, sets = bricks | last.bricks, sets.union(last.sets)
    earlier = last.bricks | last.earlier if last else frozenset()
    return Recovery(cluster.at, Phase.BRICKS, bricks, tuple(sorted(sets)), earlier)


def _show_loss(steps: Survey, recovery: Recovery) -> list[AffectedClaim]:
    print_lines(
        f"Lost: {the_bricks(recovery.bricks)}. Looking at the backups, and at the files that are left"
    )
    affected = steps.survey(recovery)
    print_lines("", *loss_table(affected, recovery.since), "")
    if foreign := [claim.title for claim in affected if claim.foreign]:
        print_lines(
            f"This storage has no backup of its own of {', '.join(foreign)}, but another storage has. If this"
            " one was restored from those backups, add --foreign-backups to use them."
        )
    return affected


def _planned(steps: Survey, wanted: Recovery, options: argparse.Namespace) -> Recovery:
    affected = _show_loss(steps, wanted)
    mixed = [claim.title for claim in affected if claim.is_mixed]
    rolled_back = {*wanted.rolled_back, *(_backed_up(name, affected) for name in options.roll_back)}
    if steps.spared:
        print_lines("The other PVCs live on another replica set, and stay as they are, with their snapshots.")
    print_lines(f"All {'other ' * bool(steps.spared)}snapshots are lost, and their remains are set aside.")
    print_lines(
        f"{'Other deleted' if steps.spared else 'Deleted'} PVCs and set-aside entries lack files too, so"
        " earlier changes cannot be undone."
    )
    if undecided := [title for title in mixed if title not in rolled_back]:
        print_lines(
            f"These PVCs would mix files of two times, which breaks a database: {', '.join(undecided)}."
            " --roll-back PVC makes one equal to its backup, and sets its newer files aside."
        )
    undecided += [claim.title for claim in affected if claim.has_namesake and claim.title not in rolled_back]
    if not (options.yes or options.dry_run) and sys.stdin.isatty():
        rolled_back.update(filter(_wants_roll_back, undecided))
    _refuse_nested(affected, rolled_back)
    planned = replace(
        wanted,
        rolled_back=tuple(sorted(rolled_back)),
        mixed=tuple(title for title in mixed if title not in rolled_back),
        restores=steps.restores,
        foreign_backups=steps.foreign_backups,
    )
    steps.require_roll_backs(planned)
    for line in plan_lines(affected, planned, steps.observe()[1]):
        print_lines(line)
    return planned


def _ask(options: argparse.Namespace, question: str) -> None:
    if not (options.yes or confirm(question)):
        raise JobFailed("the storage is not recovered")


def _refuse_nested(affected: Sequence[AffectedClaim], rolled_back: set[str]) -> None:
    folders = {
        claim.title: PurePosixPath("/", claim.declared.folder) for claim in affected if not claim.declared.id
    }
    pairs = [*product(folders.keys() & rolled_back, folders.keys() - rolled_back)]
    for claim in affected:
        if (
            claim.within
            and not claim.backup
            and claim.title in rolled_back
            and claim.within not in rolled_back
        ):
            pairs.append((claim.within, claim.title))
    for outer, inner in pairs:
        if folders[inner].is_relative_to(folders[outer]):
            raise UsageError(
                f"nothing was changed: {inner} lies within {outer}, so roll back both or neither"
            )


def _backed_up(name: str, affected: Sequence[AffectedClaim]) -> str:
    title = title_of(name, [claim.title for claim in affected], "--roll-back: the loss hits no PVC")
    if not any(claim.backup or claim.foreign or claim.within for claim in affected if claim.title == title):
        raise UsageError(f"--roll-back={name!r}: that PVC has no backup to go back to")
    return title


def _wants_roll_back(title: str) -> bool:
    question = f"Roll back PVC {title} to its backup? Newer files are set aside. [y/N] "
    return input(question).strip().lower() in ("y", "yes")
