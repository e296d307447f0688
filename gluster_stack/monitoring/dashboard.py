"""A Grafana dashboard of a storage cluster: what is wrong, then copies, disks, load, nodes, sidecars.
Pure."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from typing import Any, Final

SCHEMA: Final = 38
"""The schema version of Grafana 10. Newer versions migrate the dashboard when they load it."""
WIDTH: Final = 24
SOURCE: Final = {"type": "prometheus", "uid": "${source}"}
CHOSEN: Final = 'namespace="$namespace"'


@dataclass(frozen=True, slots=True)
class Panel:
    title: str
    query: str
    legend: str = ""
    """`{{label}}` stands for a label of the series."""
    unit: str = "short"
    red_below: float | None = None
    red_from: float | None = None
    about: str = ""


def _of(metric: str, *labels: str) -> str:
    return f"{metric}{{{','.join((CHOSEN, *labels))}}}"


def _most(metric: str, *by: str) -> str:
    return f"max by ({', '.join(by)}) ({_of(metric)})"


def _used(what: str) -> str:
    used, free = _of(f"gluster_disk_used_{what}"), _of(f"gluster_disk_free_{what}")
    return f"max by (gluster_node) ({used} / ({used} + {free}))"


def _rate(metric: str, by: str) -> str:
    return f"sum by ({by}) (rate({_of(metric)}[5m])) * 60"


def _traffic(metric: str, by: str = "claim_namespace, claim") -> str:
    """`rate` comes before `sum`, so that the reset of one Kubernetes node's counter is recognized."""
    return f"topk(10, sum by ({by}) (rate({_of(metric)}[2m])))"


def _members(state: str) -> str:
    """Adds a `state` label, because not every Prometheus accepts a pattern as the metric name."""
    return f'label_replace(max({_of(f"gluster_members_{state}")}), "state", "{state}", "", "")'


NUMBERS: Final = (
    Panel(
        "Fewest copies in sync",
        f"min({_of('gluster_set_copies_in_sync')})",
        red_below=2,
        about="Of all replica sets. With one, the next failure loses data.",
    ),
    Panel(
        "Bricks up",
        f"max({_of('gluster_volume_bricks_up')}) / max({_of('gluster_volume_bricks')})",
        unit="percentunit",
        red_below=1,
    ),
    Panel("Entries to heal", f"max({_of('gluster_brick_entries_to_heal')})", red_from=1),
    Panel("Files in split-brain", f"max({_of('gluster_volume_split_brain_entries')})", red_from=1),
    Panel("Fullest disk", f"max({_used('bytes')})", unit="percentunit", red_from=0.9),
    Panel(
        "Needs an operator",
        f"sum({_of('gluster_troubles')}) or vector(0)",
        red_from=1,
        about="`kubectl gluster status` says what to do.",
    ),
)
"""Current values, shown in one row."""

NODE: Final = "storage node {{gluster_node}}"
CLAIM: Final = "{{claim_namespace}}/{{claim}}"
CURVES: Final[Mapping[str, tuple[Panel, ...]]] = {
    "Copies": (
        Panel("Copies in sync", _most("gluster_set_copies_in_sync", "set"), "set {{set}}"),
        Panel("Entries to heal", _most("gluster_brick_entries_to_heal", "gluster_node"), NODE),
        Panel(
            "Oldest entry to heal", _most("gluster_brick_oldest_heal_seconds", "gluster_node"), NODE, unit="s"
        ),
        Panel(
            "Time since the last clean scrub",
            f"time() - max({_of('gluster_last_clean_scrub_timestamp_seconds')})",
            "age",
            unit="s",
            about="It is empty until a complete scrub has found no difference.",
        ),
    ),
    "Disks": (
        Panel("Used space", _used("bytes"), NODE, unit="percentunit"),
        Panel("Free space", _most("gluster_disk_free_bytes", "gluster_node"), NODE, unit="bytes"),
        Panel("Used inodes", _used("inodes"), NODE, unit="percentunit"),
    ),
    "Claims": (
        Panel(
            "Fullest PVCs",
            f"topk(10, {_most('gluster_claim_used_bytes', 'claim_namespace', 'claim')}"
            f" / {_most('gluster_claim_size_bytes', 'claim_namespace', 'claim')})",
            CLAIM,
            unit="percentunit",
        ),
        Panel("Requested by PVCs", f"max({_of('gluster_claims_promised_bytes')})", "promised", unit="bytes"),
        Panel("In the trash", f"max({_of('gluster_claims_trashed_bytes')})", "trash", unit="bytes"),
        Panel("Set aside", f"max({_of('gluster_claims_set_aside_bytes')})", "set aside", unit="bytes"),
    ),
    "Traffic": (
        Panel(
            "Requests by PVC",
            _traffic("gluster_claim_requests_total"),
            CLAIM,
            unit="reqps",
            about="Static PVCs, backups, heals and hits of the kernel's cache are not counted.",
        ),
        Panel("Read by PVC", _traffic("gluster_claim_read_bytes_total"), CLAIM, unit="binBps"),
        Panel("Written by PVC", _traffic("gluster_claim_written_bytes_total"), CLAIM, unit="binBps"),
    ),
    "Traffic by node": (
        Panel(
            "Requests by PVC and node",
            _traffic("gluster_claim_requests_total", "claim_namespace, claim, machine"),
            CLAIM + " on {{machine}}",
            unit="reqps",
            about="`kubectl gluster top` names the pods.",
        ),
        Panel(
            "Nodes whose traffic is not known",
            f"1 - {_most('gluster_machine_traffic_known', 'machine')} > 0",
            "{{machine}}",
            about="The other panels lack a node while it has a line here. `kubectl gluster top` says why.",
        ),
    ),
    "Load": (
        Panel(
            "Clients of each brick",
            _most("gluster_brick_clients", "gluster_node"),
            NODE,
            about="GlusterFS's own heal and rebalance processes count as clients.",
        ),
        Panel(
            "Disk latency",
            _most("gluster_disk_probe_seconds", "gluster_node"),
            NODE,
            unit="s",
            about="A probe times one small synced write. The line has a gap while the disk hangs or fails.",
        ),
        Panel(
            "Brick latency",
            _most("gluster_brick_probe_seconds", "gluster_node"),
            NODE,
            unit="s",
            about="A probe times one request that needs no disk. The line has a gap while the brick is down.",
        ),
        Panel(
            "Request latency",
            _most("gluster_brick_request_seconds", "gluster_node", "operation"),
            NODE + " {{operation}}",
            unit="s",
            about="Each brick times the requests of its clients. This needs the setting measureLatency.",
        ),
    ),
    "Nodes": (
        Panel(
            "Components that are down",
            f"{_most('gluster_node_part_up', 'gluster_node', 'part')} == 0",
            NODE + ": {{part}}",
            about="A line is drawn while a component is down.",
        ),
        Panel(
            "Members",
            " or ".join(map(_members, ("wanted", "joined", "leaving"))),
            "{{state}}",
        ),
        Panel("Data moves", f"max({_of('gluster_volume_moving_data')})", "rebalance or removal"),
    ),
    "Backups": (
        Panel("Age of the last good backup", f"max({_of('gluster_backup_age_seconds')})", "age", unit="s"),
        Panel(
            "Age of the last good rehearsal", f"max({_of('gluster_rehearsal_age_seconds')})", "age", unit="s"
        ),
    ),
    "Sidecars": (
        Panel("Leader", f"{_most('gluster_sidecar_leader', 'gluster_node')} == 1", NODE),
        Panel("Steps per minute", _rate("gluster_sidecar_steps_total", "step"), "{{step}}"),
        Panel("Cycles per minute", _rate("gluster_sidecar_cycles_total", "result"), "{{result}}"),
    ),
}


def dashboard() -> dict[str, Any]:
    """Returns the dashboard in Grafana's import format."""
    return {
        "uid": "gluster-stack",
        "title": "GlusterFS",
        "tags": ["gluster-stack", "storage"],
        "schemaVersion": SCHEMA,
        "editable": True,
        "refresh": "1m",
        "time": {"from": "now-6h", "to": "now"},
        "templating": {"list": [_source(), _namespace()]},
        "panels": [{"id": number, **panel} for number, panel in enumerate(_panels(), start=1)],
    }


def _source() -> dict[str, Any]:
    return {"name": "source", "label": "Prometheus", "type": "datasource", "query": "prometheus"}


def _namespace() -> dict[str, Any]:
    return {
        "name": "namespace",
        "label": "Namespace",
        "type": "query",
        "datasource": SOURCE,
        "query": "label_values(gluster_sidecar_leader, namespace)",
        "refresh": 2,
        "sort": 1,
    }


def _panels() -> Iterator[dict[str, Any]]:
    width, top = WIDTH // len(NUMBERS), 0
    for column, panel in enumerate(NUMBERS):
        yield _panel(panel, "stat", column * width, top, width, 4)
    top = 4
    for title, panels in CURVES.items():
        place = {"x": 0, "y": top, "w": WIDTH, "h": 1}
        yield {"type": "row", "title": title, "gridPos": place, "collapsed": False, "panels": []}
        width = WIDTH // len(panels)
        for column, panel in enumerate(panels):
            yield _panel(panel, "timeseries", column * width, top + 1, width, 7)
        top += 8


def _panel(panel: Panel, kind: str, x: int, y: int, width: int, height: int) -> dict[str, Any]:
    defaults: dict[str, Any] = {"unit": panel.unit, "min": 0}
    if (steps := _steps(panel)) is not None:
        defaults["thresholds"] = {"mode": "absolute", "steps": steps}
    target = {"refId": "A", "expr": panel.query, "legendFormat": panel.legend, "datasource": SOURCE}
    return {
        "type": kind,
        "title": panel.title,
        "description": panel.about,
        "gridPos": {"x": x, "y": y, "w": width, "h": height},
        "datasource": SOURCE,
        "targets": [target],
        "fieldConfig": {"defaults": defaults, "overrides": []},
    }


def _steps(panel: Panel) -> list[dict[str, Any]] | None:
    """Returns the colour thresholds. The first has no lower bound."""
    if panel.red_below is not None:
        return [{"color": "red", "value": None}, {"color": "green", "value": panel.red_below}]
    if panel.red_from is not None:
        return [{"color": "green", "value": None}, {"color": "red", "value": panel.red_from}]
    return None
