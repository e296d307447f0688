"""The machines whose new client has yet to take over, and why."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Iterator
from typing import Final

from gluster_sidecar.contract import CLIENT, CLIENT_WAITS_REASON
from gluster_sidecar.contract.amounts import first_few
from gluster_sidecar.kube.access import Source
from gluster_sidecar.kube.parse.client_pods import client_pod, successors

from .view import OutdatedClient

IN_TURN: Final = "the new one takes over when all nodes are upgraded and ready, a few machines at a time"
MOST_NAMED: Final = 10


def outdated_clients(source: Source) -> tuple[OutdatedClient, ...]:
    """Raises SidecarError."""
    core = f"/api/v1/namespaces/{source.namespace}"
    pods = source.get(f"{core}/pods", {"labelSelector": f"name={CLIENT}"}).get("items") or ()
    if not (waiting := successors(map(client_pod, pods))):
        return ()
    events = source.get(f"{core}/events", {"fieldSelector": f"reason={CLIENT_WAITS_REASON}"}).get("items")
    reasons = {
        event["involvedObject"].get("name"): str(event.get("message"))
        for event in sorted(events or (), key=lambda event: event.get("lastTimestamp") or "")
    }
    reasons |= {pod.name: f"the new pod does not run: {pod.obstacle}" for pod in waiting if pod.obstacle}
    return tuple(OutdatedClient(pod.machine, reasons.get(pod.name, IN_TURN)) for pod in waiting)


def outdated_lines(clients: Iterable[OutdatedClient]) -> Iterator[str]:
    machines = defaultdict[str, list[str]](list)
    for client in clients:
        machines[client.why].append(client.machine)
    for why, names in list(machines.items())[:MOST_NAMED]:
        yield f"Old client on {first_few(names, MOST_NAMED)}: {why}"
