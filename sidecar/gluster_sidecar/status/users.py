"""Lists the pods that use the volume, with their claims and Kubernetes nodes. Pure."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Mapping
from dataclasses import dataclass, field, replace
from typing import Final

from gluster_sidecar.common.kube import Object
from gluster_sidecar.common.kube.access import Unavailable
from gluster_sidecar.common.kube.parse.claims import Claim, claims_of
from gluster_sidecar.contract.amounts import count, first_few
from gluster_sidecar.errors import MALFORMED_OBJECT_ERRORS
from gluster_sidecar.storage_node.report import printable
from gluster_sidecar.storage_node.report.replicas import CopyState

from .phrases import state_of
from .summary import numbers, place
from .view import Set, View

MOST_COPIES: Final = 10
MOST_AFFECTED: Final = 10


@dataclass(frozen=True, slots=True)
class User:
    """A pod that has a claim mounted, or is about to."""

    pod: str
    node_name: str = field(metadata={"stored": "machine"})
    claim: Claim
    client: str | None = None
    """The pod that runs its FUSE process. Empty if none runs on its Kubernetes node; None if not known."""
    has_started: bool = True
    """False until it has a sandbox, which it gets after its mounts."""


def users(pods: Mapping[str, Iterable[Object]], known: Iterable[Claim]) -> tuple[User, ...]:
    """Returns the pods that use the known claims. `pods` is keyed by namespace."""
    by_claim = dict[tuple[str, str], list[tuple[str, str, bool]]]()
    for namespace, items in pods.items():
        for item in items:
            try:
                spec, phase = item["spec"], (item.get("status") or {}).get("phase")
                if phase not in ("Succeeded", "Failed") and (named := {*claims_of(item).values()}):
                    pod = f"{namespace}/{item['metadata']['name']}"
                    user = pod, str(spec.get("nodeName") or ""), phase != "Pending" or _has_sandbox(item)
                    for name in named:
                        by_claim.setdefault((namespace, name), []).append(user)
            except MALFORMED_OBJECT_ERRORS:
                continue
    return tuple(
        User(pod, node_name, claim, has_started=has_started)
        for claim in known
        for pod, node_name, has_started in by_claim.get((claim.namespace, claim.name), ())
    )


def _has_sandbox(pod: Object) -> bool:
    """An address proves it, except on the host network, where a pod has one from the start."""
    if not pod["spec"].get("hostNetwork"):
        return "podIP" in pod["status"]
    conditions = pod["status"].get("conditions") or ()
    return not any(
        one["type"] == "PodReadyToStartContainers" and one["status"] == "False" for one in conditions
    )


def with_client_pods(using: Iterable[User], pods: Mapping[str, str]) -> tuple[User, ...]:
    """`pods` names the client pod of each Kubernetes node."""
    return tuple(
        replace(user, client=pods.get(user.node_name, "")) if user.node_name else user for user in using
    )


def claims_called(known: Iterable[Claim], what: str) -> list[Claim]:
    """An empty name selects all claims."""
    return [claim for claim in known if what in ("", claim.name, claim.title)]


def with_affected(view: View, known: Iterable[Claim]) -> View:
    """Names the claims of the files that are damaged or in split-brain."""
    named = [
        f"{claim.title} (/{paths[0]})"
        for claim in known
        if (paths := [rest for path in view.affected_paths if (rest := claim.path_to(path)) is not None])
    ]
    words = f"Among the affected PVCs: {printable(first_few(named, MOST_AFFECTED))}."
    return replace(view, summary=f"{view.summary} {words}") if named else view


def _client(user: User) -> str:
    if user.client is None:
        return ""
    return f", through client pod {user.client}" if user.client else ", but no client pod runs there"


def _heals(view: View, sets: list[Set]) -> Iterator[str]:
    """Describes the copies of these sets that are not in sync."""
    lines = [
        f"set {one.number}: {place(copy)} is {state_of(copy)}"
        for one in sets
        for copy in one.copies
        if copy.damaged or copy.state is not CopyState.IN_SYNC
    ]
    yield from lines[:MOST_COPIES]
    if more := lines[MOST_COPIES:]:
        yield f"{count(len(more), 'more copy is', 'more copies are')} not in sync"
    yield f"The data: {view.summary}"


def of_path(
    view: View, known: tuple[Claim, ...], using: tuple[User, ...], path: str, held: tuple[int, ...]
) -> Iterator[str]:
    """Describes which pods use a file or folder of the volume. `path` has no leading slash. `held` lists the
    sets that hold it, and is empty if they are not known."""
    sets = [one for one in view.sets if one.number in held]
    if len(sets) == 1:
        yield f"/{path} is in {numbers(sets, view.sets)}: {', '.join(map(place, sets[0].copies))}"
    elif sets:
        yield f"/{path} is a folder: its files are spread over {numbers(sets, view.sets)}"
    seen = [(claim, rest) for claim in known if (rest := claim.path_to(path)) is not None]
    for claim, rest in seen:
        yield f"PVC {claim.title} contains it as {rest or 'its root'}"
        yield from _pods(user for user in using if user.claim.title == claim.title)
    yield from () if seen else ("no PVC contains it",)
    yield from _heals(view, sets or list(view.sets))


def _pods(using: Iterable[User]) -> Iterator[str]:
    there = [f"  {user.pod} on {user.node_name or 'no node yet'}{_client(user)}" for user in using]
    yield from there or ["  no pod uses it"]


def who(
    view: View,
    known: tuple[Claim, ...],
    using: tuple[User, ...],
    what: str,
    all_node_names: Collection[str] = (),
) -> Iterator[str]:
    """Describes the pods of a claim, a Kubernetes node, or all claims. Raises Unavailable for an unknown
    name."""
    copies = [(one, copy) for one in view.sets for copy in one.copies]
    node_names = (
        {copy.node_name for _, copy in copies} | {user.node_name for user in using} | {*all_node_names}
    )
    if what and what in node_names:
        held = [
            f"storage node {copy.node} with a copy of set {one.number}"
            for one, copy in copies
            if copy.node_name == what
        ]
        yield f"Kubernetes node {what} holds {'; '.join(held) or 'no copy'}"
        there = [user for user in using if user.node_name == what]
        yield from (f"  {user.pod} there uses {user.claim.title}{_client(user)}" for user in there)
        yield from () if there else ("  no pod there uses the volume",)
        # Its pods may use files of every set.
        yield from _heals(
            view, list(view.sets) if there else [one for one, copy in copies if copy.node_name == what]
        )
        return
    wanted = claims_called(known, what)
    if what and not wanted:
        raise Unavailable(f"no PVC of the volume and no Kubernetes node is called {what!r}")
    for claim in wanted:
        shows = f"folder {claim.folder}" if claim.folder else "the whole volume"
        sets = count(len(view.sets), "replica set", "replica sets")
        where = f"its home, replica set {claim.home}" if claim.home else sets
        yield f"PVC {claim.title} mounts {shows}; its files are stored on {where}"
        yield from _pods(user for user in using if user.claim.title == claim.title)
    yield f"The data: {with_affected(view, wanted).summary}"
