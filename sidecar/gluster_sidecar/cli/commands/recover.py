"""`kubectl gluster recover`: shows what the loss of replica sets costs, asks, and recovers in place."""

from __future__ import annotations

import argparse
from collections.abc import Sequence
from dataclasses import replace
from itertools import product
from pathlib import PurePosixPath

from gluster_sidecar.backup.catalog import title_of
from gluster_sidecar.cli import common
from gluster_sidecar.cli.common import Subparsers, UsageError, confirm, print_lines
from gluster_sidecar.contract.amounts import size
from gluster_sidecar.contract.recovery import Phase, Recovery
from gluster_sidecar.kube.access import Unavailable
from gluster_sidecar.model import Cluster
from gluster_sidecar.planner.lost_sets import full_copies, lost_sets, nodes_with_disks, remembered_bricks
from gluster_sidecar.planner.queries import is_ready, said_lost, the_bricks, the_nodes

from .job_runner import JobFailed, exit_code
from .recover_claims import AffectedClaim, loss_table, room_needed
from .recover_steps import RecoverySteps


def register(commands: Subparsers) -> None:
    parser = commands.add_parser(
        "recover", parents=[common.connection_flags()], help="go on after all disks of a replica set are lost"
    )
    parser.add_argument(
        "--roll-back",
        action="append",
        default=[],
        metavar="[NAMESPACE/]CLAIM",
        help="put this claim back to its backup as a whole; may be given several times",
    )
    parser.add_argument("--give-up", action="store_true", help="also give up disks that may still come back")
    parser.add_argument("--no-restore", action="store_true", help="only make the files that are left usable")
    common.add_yes_flag(parser)


def execute(options: argparse.Namespace) -> int:
    steps = RecoverySteps(common.connect(options), print_lines, restores=not options.no_restore)
    return exit_code(lambda: _recover(steps, options))


def _recover(steps: RecoverySteps, options: argparse.Namespace) -> None:
    cluster = steps.observe()[0]
    last, wanted = cluster.notes.recovery, proposal(cluster, gives_up=options.give_up)
    if wanted is not None:
        steps.run(steps.record(_agreed(steps, wanted, options)))
    elif last is not None and last.is_running:
        for name in options.roll_back:
            title_of(name, last.rolled_back, "the recovery has begun without --roll-back")
        print_lines(f"Going on with the recovery of {last.since:%Y-%m-%d %H:%M} UTC")
        if options.no_restore and last.rolled_back:
            print_lines(
                f"{', '.join(last.rolled_back)} may stay empty: `kubectl gluster claims trash` has the files."
            )
            _ask(options, "Go on without the backups?")
        replace(steps, restores=steps.restores and last.restores).run(last)
    else:
        print_lines("No replica set is lost. `kubectl gluster status` shows what else may be wrong.")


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
                unsure |= {brick.node or 0 for brick in copies if not said_lost(cluster, brick)}
        bricks = frozenset(brick.id for number in sets for brick in volume.sets[number - 1])
    if bricks <= cluster.notes.given_up:
        return None
    if unsure and not gives_up:
        raise Unavailable(
            f"nothing was changed: the disk of {the_nodes(unsure)} may still come back. Bring it back, or"
            f" give the node a blank one (docs/how-to/replace-disk.md), or add --give-up"
        )
    if volume is not None and last is not None and cluster.notes.given_up:
        bricks, sets = bricks | last.bricks, sets.union(last.sets)
    earlier = last.bricks | last.earlier if last else frozenset()
    return Recovery(cluster.at, Phase.BRICKS, bricks, tuple(sorted(sets)), earlier)


def _agreed(steps: RecoverySteps, wanted: Recovery, options: argparse.Namespace) -> Recovery:
    print_lines(f"Lost: {the_bricks(wanted.bricks)}. Looking at the backups, and at the files that are left")
    affected = steps.survey(wanted)
    mixed = [claim.title for claim in affected if claim.is_mixed]
    rolled_back = {_backed_up(name, affected) for name in options.roll_back}
    print_lines("", *loss_table(affected, wanted.since), "")
    print_lines("All snapshots are lost, and their remains go to the trash. Deleted claims lack files too.")
    print_lines("All pods lose the volume until the recovery has ended.")
    if undecided := [title for title in mixed if title not in rolled_back]:
        print_lines(
            f"These claims would mix files of two times, which breaks a database: {', '.join(undecided)}."
            " --roll-back CLAIM puts one back to its backup as a whole, and its newer files into the trash."
        )
    _ask(options, "Give the lost disks up, and recover?")
    undecided += [claim.title for claim in affected if claim.has_namesake and claim.title not in rolled_back]
    rolled_back |= {title for title in undecided if not options.yes and _wants_roll_back(title)}
    _refuse_nested(affected, rolled_back)
    view = steps.observe()[1]
    if view.volume and (room := view.volume.room):
        needed = room_needed(affected, len(wanted.sets) / len(view.sets), rolled_back)
        if needed > room.free and len(wanted.sets) < len(view.sets):
            print_lines(
                f"The restore may need {size(needed)}, and {size(room.free)} are free: raise diskSizeGb now."
            )
    kept = tuple(title for title in mixed if title not in rolled_back)
    return replace(wanted, rolled_back=tuple(sorted(rolled_back)), mixed=kept, restores=steps.restores)


def _ask(options: argparse.Namespace, question: str) -> None:
    if not (options.yes or confirm(question)):
        raise JobFailed("the storage is not recovered")


def _refuse_nested(affected: Sequence[AffectedClaim], rolled_back: set[str]) -> None:
    folders = {
        claim.title: PurePosixPath("/", claim.declared.folder) for claim in affected if not claim.declared.id
    }
    for outer, inner in product(folders.keys() & rolled_back, folders.keys() - rolled_back):
        if folders[inner].is_relative_to(folders[outer]):
            raise UsageError(
                f"nothing was changed: {inner} lies within {outer}, so roll back both or neither"
            )


def _backed_up(name: str, affected: Sequence[AffectedClaim]) -> str:
    title = title_of(name, [claim.title for claim in affected], "--roll-back: the storage has no claim")
    if not any(claim.backup for claim in affected if claim.title == title):
        raise UsageError(f"--roll-back={name!r}: that claim has no backup to go back to")
    return title


def _wants_roll_back(title: str) -> bool:
    return input(f"Put {title} back to its backup as a whole? [y/N] ").strip().lower() in ("y", "yes")
