"""The metrics of a sidecar: names, labels and meaning. `sidecar.metrics` fills them. Pure.

Gauges reflect the last observation or the scrape. Counters begin with the process. What is
not known is absent: it is neither 0 nor any other number (invariant `unknown-is-not-healthy`).
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Mapping
from dataclasses import dataclass
from enum import StrEnum
from typing import Final

Samples = Mapping[tuple[str, ...], float]
"""Values by the name of a metric and the values of its labels."""

Tally = Counter[tuple[str, ...]]
"""Counter values, keyed like `Samples`. All parts of a sidecar share one tally."""


class Reporter(StrEnum):
    """Who exposes a metric."""

    NODE = "each storage node, about itself"
    LEADER = "the leader, about the cluster"
    CONTROLLER = "the controller, about provisioned PVCs"
    SCHEDULES = "the controller, about scheduled snapshots"
    TRAFFIC = "the controller, about the traffic of provisioned PVCs"


@dataclass(frozen=True, slots=True)
class Metric:
    help: str
    labels: tuple[str, ...] = ()
    teller: Reporter = Reporter.NODE


SET: Final = "set"
"""The replica set's number, as in the status object."""
NODE: Final = "gluster_node"
"""The node's number. Not `node`, which most scrapers set to the name of the Kubernetes node."""


def _of_node(text: str, *labels: str) -> Metric:
    return Metric(text, (NODE, *labels))


def _of_cluster(text: str, *labels: str) -> Metric:
    return Metric(text, labels, Reporter.LEADER)


def _of_claims(text: str) -> Metric:
    return Metric(text, (), Reporter.CONTROLLER)


def _of_claim(text: str) -> Metric:
    """Not `namespace`, which scrapers set to that of the controller."""
    return Metric(text, ("claim_namespace", "claim"), Reporter.CONTROLLER)


def _of_traffic(text: str, *labels: str) -> Metric:
    """A PVC can have the name of a deleted one. `folder` keeps their counters apart."""
    return Metric(text, ("claim_namespace", "claim", "machine", "folder", *labels), Reporter.TRAFFIC)


METRICS: Final[Mapping[str, Metric]] = {
    # the copies of the data
    "gluster_set_copies_wanted": _of_cluster("Number of copies that a replica set should have", SET),
    "gluster_set_copies_in_sync": _of_cluster(
        "Copies that run and are known to have every write; an arbiter does not count", SET
    ),
    "gluster_brick_in_sync": _of_cluster(
        "1 if the brick runs and is known to have every write, else 0", SET, NODE
    ),
    "gluster_brick_refill_files_done": _of_cluster(
        "Estimated files and folders on a brick that catches up; absent for others, and if unknown", SET, NODE
    ),
    "gluster_brick_refill_files_wanted": _of_cluster(
        "Estimated files and folders that such a brick will have: those of a copy in sync", SET, NODE
    ),
    "gluster_brick_refill_seconds_left": _of_cluster(
        "Estimated seconds until such a brick has them all; absent unless it gains on that copy", SET, NODE
    ),
    "gluster_volume_bricks": _of_cluster("Bricks of the volume"),
    "gluster_volume_bricks_up": _of_cluster("Bricks of the volume that run"),
    "gluster_volume_split_brain_entries": _of_cluster(
        "Files and folders of which no copy is known to be right"
    ),
    "gluster_volume_unhealable_entries": _of_cluster(
        "Entries to heal whose number has not fallen for five minutes, although all their bricks run"
    ),
    "gluster_volume_moving_data": _of_cluster("1 while a rebalance or the removal of bricks runs, else 0"),
    "gluster_last_clean_scrub_timestamp_seconds": _of_cluster(
        "When the last complete scrub began that found no difference; absent if none did"
    ),
    "gluster_brick_entries_to_heal": _of_node(
        "Entries on the storage node's brick that another copy needs to have healed"
    ),
    "gluster_brick_oldest_heal_seconds": _of_node(
        "How long the oldest of these entries has waited, as far as the daemon has run; 0 if there are none"
    ),
    "gluster_brick_damaged_files": _of_node("Files on the storage node's brick that fail their checksums"),
    "gluster_brick_repaired_files": _of_node("Damaged files that have been repaired on this brick so far"),
    "gluster_brick_verified_timestamp_seconds": _of_node(
        "When the last complete verification of the brick's checksums began; absent if none did"
    ),
    "gluster_claim_affected": _of_node(
        "1 for the PVCs of a few files that were `repaired` last, or are `damaged` or in `split_brain`;"
        " the PVC's Events have the paths",
        *("claim_namespace", "claim", "state"),
    ),
    # the members
    "gluster_members_wanted": _of_cluster("Storage nodes that should hold a brick"),
    "gluster_members_joined": _of_cluster(
        "Storage nodes of the plan that hold a brick of the started volume, whether or not it runs"
    ),
    "gluster_members_leaving": _of_cluster("Storage nodes that leave the cluster and have not gone yet"),
    "gluster_pods_outdated": _of_cluster("Storage pods that a rolling restart has yet to replace"),
    "gluster_troubles": _of_cluster(
        "What needs an operator, by kind, as `trouble` in gluster-status", "kind"
    ),
    "gluster_blocked_request": _of_cluster(
        "1 for each of a few requests that have waited for a minute for an internal lock of a brick",
        *("machine", "holder"),
    ),
    # backups; absent without the setting
    "gluster_backup_age_seconds": _of_cluster(
        "Seconds since the last run began that backed up all PVCs; absent if none did"
    ),
    "gluster_backup_overdue": _of_cluster("1 if the run that was due after that one is late, else 0"),
    "gluster_backup_failed": _of_cluster("1 if the last run of backups has failed, else 0"),
    "gluster_backup_given_up": _of_cluster("1 if it has failed and no retry of it is running, else 0"),
    "gluster_rehearsal_age_seconds": _of_cluster(
        "Seconds since the last rehearsal of a restore began that passed; absent if none did"
    ),
    "gluster_rehearsal_overdue": _of_cluster(
        "1 if the rehearsal that was due after that one is late, else 0"
    ),
    "gluster_rehearsal_failed": _of_cluster("1 if the last rehearsal has failed, else 0"),
    "gluster_rehearsal_given_up": _of_cluster("1 if it has failed and no retry of it is running, else 0"),
    "gluster_machine_clock_offset_seconds": _of_cluster(
        "How far the clock of a Kubernetes node is ahead of the API server's, or behind if negative;"
        " absent while it is within the tolerance",
        "machine",
    ),
    # a node
    "gluster_node_ready": _of_node(
        "1 if the storage node's brick serves and is in sync, or it has none yet, else 0"
    ),
    "gluster_node_part_up": _of_node(
        "1 if this part of the storage node serves, else 0: disk, glusterd, brick, heal_daemon", "part"
    ),
    "gluster_node_part_hung": _of_node(
        "1 if this part of the storage node is there and does not answer, else 0: disk, glusterd, brick",
        "part",
    ),
    "gluster_node_peers": _of_node("Other storage nodes in the pool"),
    "gluster_node_peers_connected": _of_node(
        "Other storage nodes in the pool that are connected and accepted"
    ),
    "gluster_node_certificate_seconds_left": _of_node(
        "Seconds until the storage node's certificate for encrypted connections ends;"
        " absent without `encryption`"
    ),
    "gluster_brick_clients": _of_node(
        "Connections to the storage node's brick: mounts, and GlusterFS's own heal and rebalance processes"
    ),
    "gluster_brick_probe_seconds": _of_node(
        "How long the brick took to answer the last probe, which needs no disk; absent if it does not answer"
    ),
    "gluster_brick_request_seconds": _of_node(
        "Mean time that the brick took for recent requests; absent without requests or `measureLatency`",
        "operation",
    ),
    "gluster_disk_probe_seconds": _of_node(
        "How long the storage node's disk took for the last small synced write; absent if it hangs or fails"
    ),
    "gluster_disk_used_bytes": _of_node("Used bytes of the storage node's disk"),
    "gluster_disk_free_bytes": _of_node("Free bytes of the storage node's disk"),
    "gluster_disk_used_inodes": _of_node("Used inodes of the storage node's disk"),
    "gluster_disk_free_inodes": _of_node("Free inodes of the storage node's disk"),
    "gluster_disk_shared": _of_node(
        "1 if the kubelet keeps its files or images on the storage node's disk, else 0"
    ),
    # the sidecar itself
    "gluster_sidecar_leader": _of_node("1 on the one sidecar that changes the cluster, else 0"),
    "gluster_sidecar_observation_age_seconds": Metric(
        "Seconds since the sidecar could last observe the cluster, at the time of the scrape"
    ),
    "gluster_sidecar_cycle_seconds": Metric("How long the last cycle took"),
    "gluster_sidecar_rule": Metric("1 for the rules that decided in the last cycle", ("rule",)),
    "gluster_sidecar_waits": Metric("1 if such a rule waits for something, else 0"),
    "gluster_sidecar_cycles_total": Metric(
        "Cycles, by result: done, conflict (another wrote first), failed", ("result",)
    ),
    "gluster_sidecar_steps_total": Metric("Steps that were carried out, by kind", ("step",)),
    "gluster_sidecar_gluster_commands_total": Metric("Commands given to glusterd: ask, change", ("kind",)),
    "gluster_sidecar_api_requests_total": Metric(
        "Requests to Kubernetes; a watch is one for its whole life", ("verb",)
    ),
    # provisioned claims
    "gluster_claim_size_bytes": _of_claim("The quota of a PVC"),
    "gluster_claim_used_bytes": _of_claim("The lengths of its files, and 4 KiB for each name"),
    "gluster_claim_snapshots": _of_claim("Number of its snapshots"),
    "gluster_claims_promised_bytes": _of_claims("The quotas of all PVCs, and the usage of their snapshots"),
    "gluster_claims_allowed_bytes": _of_claims("The most that may be promised; absent without a bound"),
    "gluster_claims_trashed_bytes": _of_claims(
        "The usage of deleted PVCs and snapshots that are still there; absent while a part is not known"
    ),
    "gluster_claims_set_aside_bytes": _of_claims(
        "The usage of the files that commands have set aside; absent while a part is not known"
    ),
    "gluster_claims_unmeasured": Metric(
        "PVCs and snapshots whose usage is not known, by the sum that lacks them: used, trashed, set_aside",
        ("sum",),
        Reporter.CONTROLLER,
    ),
    "gluster_claims_removing": _of_claims("Deleted PVCs and snapshots whose files are being removed"),
    "gluster_claims_orphans": _of_claims("Folders without an object in Kubernetes, or the reverse"),
    "gluster_claims_scheduled": Metric("PVCs that have a schedule of snapshots", (), Reporter.SCHEDULES),
    "gluster_claim_schedule_failing": Metric(
        "1 if a PVC's scheduled snapshots fail, are overdue or paused, or its schedule is not valid",
        ("claim_namespace", "claim"),
        Reporter.SCHEDULES,
    ),
    "gluster_claim_requests_total": _of_traffic(
        "Requests of a Kubernetes node's pods to a PVC, by operation: read, write, other", "operation"
    ),
    "gluster_claim_read_bytes_total": _of_traffic("Bytes that their reads asked for"),
    "gluster_claim_written_bytes_total": _of_traffic("Bytes that their writes carried"),
    "gluster_claim_errors_total": _of_traffic(
        "Those that the storage has failed, by cause: full, failure. An answer such as ENOENT is none",
        "cause",
    ),
    "gluster_claim_request_seconds_total": _of_traffic("Time until their answers, without waits for locks"),
    "gluster_claim_slow_requests_total": _of_traffic(
        "Those that took more seconds than 0.01, 0.1, 1 and 10", "over"
    ),
    "gluster_machine_traffic_known": Metric(
        "1 if the Kubernetes node's counters could be read, else 0", ("machine",), Reporter.TRAFFIC
    ),
}
