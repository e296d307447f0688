"""Which random histories run, and how their end is judged."""

from __future__ import annotations

import os

from tests.simulation.history import History

HISTORIES = int(os.environ.get("SIMULATION_HISTORIES", "240"))
FIRST = int(os.environ.get("SIMULATION_SEED", "0"))


def converged(history: History) -> str:
    """Returns how the cluster differs from the plan, or "" if it matches."""
    cluster, shared = history.cluster, history.gluster.main
    if shared is None or shared.volume is None or not shared.volume.started:
        return "no started volume"
    holders = [brick for brick in shared.volume.bricks if history.gluster.up(brick)]
    wanted = len(history.with_bricks)
    if len(holders) != wanted or len(shared.volume.bricks) != wanted:
        return f"{len(holders)} of {wanted} bricks serve: {[b.id for b in shared.volume.bricks]}"
    if set(cluster.documents) != history.with_bricks | history.spares:
        return f"members {sorted(cluster.documents)}"
    if old := [n for n, pod in cluster.pods.items() if pod.template != history.template]:
        return f"pods {old} are of an older template"
    return ""


def hopeless(history: History) -> set[int]:
    """Returns the sets that have lost every data disk. Only the return of a disk helps them. If one copy is
    left, an operator decides (`History.decide`).

    With three copies, an unproven brick (its replacement may not have finished) also counts as lost.
    """
    gluster, shared, found = history.gluster, history.gluster.main, set[int]()
    volume = shared.volume if shared else None
    partly = history.cluster.notes.unproven if volume and volume.replica > 2 else frozenset[str]()
    for index, copies in enumerate(volume.contents if volume else ()):
        if all(gluster.data(brick) is None or brick.id in partly for brick in copies):
            found.add(index)
    return found


def sick_sets(history: History) -> dict[int, str]:
    """Returns the sets that are not in sync, each with the reason."""
    gluster, shared, found = history.gluster, history.gluster.main, dict[int, str]()
    if shared is None or shared.volume is None:
        return {}
    for index, (home, one) in enumerate(zip(shared.homes, shared.volume.sets, strict=True)):
        if down := [brick.id for brick in one if not gluster.up(brick)]:
            found[index] = f"{down} do not serve"
        elif behind := [brick.id for brick in one if home - (gluster.data(brick) or set())]:
            found[index] = f"{behind} lack writes"
    return found


def stuck(history: History) -> str:
    """Returns what is still wrong after all machines have recovered, or "" if nothing is.

    A hopeless set is exempt, and so is convergence if there is one: the volume neither grows nor shrinks, and
    the rollout does not finish, until an operator has dealt with that set.
    """
    lost = hopeless(history)
    if sick := {i: why for i, why in sick_sets(history).items() if i not in lost}:
        return f"sets {sick}"
    return "" if lost else converged(history)
