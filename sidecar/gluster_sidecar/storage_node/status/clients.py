"""The use of the volume: its pods by machine, and the capacity of its claims. Pure."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Mapping
from typing import Final

from gluster_sidecar.common.kube.parse.claims import Claim
from gluster_sidecar.contract.amounts import count, size

from .users import User
from .view import ClientMachine, Clients, Promised, Volume

MOST_NAMED: Final = 5


def by_machine(using: Iterable[User], hidden: Mapping[str, str]) -> Clients:
    """`hidden` says for each namespace why its pods are not known. A pod with two claims counts once."""
    pods = Counter({user.pod: user.machine for user in using if user.machine}.values())
    busiest = sorted(pods, key=lambda machine: (-pods[machine], machine))
    spaces = count(len(hidden), "namespace", "namespaces")
    unknown = f"the pods of {spaces} were not read: {hidden[min(hidden)]}" if hidden else ""
    return Clients(tuple(ClientMachine(machine, pods[machine]) for machine in busiest), unknown)


def client_words(clients: Clients) -> str:
    machines = clients.machines
    if not machines:
        return f"not known: {clients.unknown}" if clients.unknown else "no pod uses the volume"
    pods = count(sum(one.pods for one in machines), "pod", "pods")
    named = ", ".join(f"{one.machine} ({one.pods})" for one in machines[:MOST_NAMED])
    more = f" and {len(machines) - MOST_NAMED} more" if machines[MOST_NAMED:] else ""
    said = f"{pods} on {count(len(machines), 'node', 'nodes')}: {named}{more}"
    return f"at least {said}; {clients.unknown}" if clients.unknown else said


def promised_to(claims: Iterable[Claim]) -> Promised | None:
    sizes = [claim.capacity for claim in claims if not claim.id]
    return None if None in sizes else Promised(len(sizes), sum(filter(None, sizes)))


def promised_words(promised: Promised | None, volume: Volume | None) -> str:
    if promised is None:
        return "Requested by static PVCs: not known"
    room = volume.room if volume else None
    over = ", more than the volume holds" if room and promised.bytes > room.used + room.free else ""
    claims = count(promised.claims, "static PVC", "static PVCs")
    return f"Requested by {claims}: {size(promised.bytes)}{over} (not reserved, and not a quota)"
