"""The alerts: when they fire, how urgent they are, and what they mean for data.

Rules for an expression:
- Group by `namespace`, which has at most one storage cluster, and by the labels that the alert mentions.
  Labels of the scraped pod would restart the alert's timer with each new pod or leader.
- Read the leader's metrics over five minutes, because they are absent while the leader changes.
- A successful roll, growth or shrink fires no alert (`tests/monitoring`).
"""

from __future__ import annotations

from dataclasses import dataclass
from enum import StrEnum
from typing import Final

from gluster_sidecar.contract.kubelet import SHARED_DISK_LOW_PERCENT


class Severity(StrEnum):
    CRITICAL = "critical"
    """Data is at risk or cannot be used: act now."""
    WARNING = "warning"
    """Nothing is lost yet: act today."""


@dataclass(frozen=True, slots=True)
class Alert:
    name: str
    severity: Severity
    minutes: int
    """How long the expression must hold."""
    meaning: str
    """One sentence: what it means for data. `{name}` stands for a label."""
    expression: str


def _leader(metric: str, *by: str) -> str:
    """Returns a query for the highest value that a leader reported in the last five minutes."""
    return f"max by ({', '.join(('namespace', *by))}) (max_over_time({metric}[5m]))"


_OUT_OF_SYNC: Final = f"{_leader('gluster_brick_in_sync', 'set', 'gluster_node')} == 0"
_COPIES: Final = _leader("gluster_set_copies_in_sync", "set")
_UNLESS_DATA_MOVES: Final = f"unless on (namespace) {_leader('gluster_volume_moving_data')} == 1"


def _free(what: str) -> str:
    free = f"gluster_disk_free_{what}"
    return f"min by (namespace, gluster_node) ({free} / ({free} + gluster_disk_used_{what}))"


CRITICAL: Final = Severity.CRITICAL
WARNING: Final = Severity.WARNING

ALERTS: Final = (
    Alert(
        "GlusterSetLost",
        CRITICAL,
        1,
        "A replica set is lost, and its PVCs lack files: `kubectl gluster recover` shows their backups.",
        _leader('gluster_troubles{kind="no_copy_left"}') + " > 0",
    ),
    Alert(
        "GlusterNoCopyInSync",
        CRITICAL,
        5,
        "No copy in replica set {set} is known to have every write: files may be missing or old.",
        f"{_COPIES} == 0",
    ),
    Alert(
        "GlusterOneCopyLeft",
        CRITICAL,
        15,
        "Replica set {set} has one copy in sync; storage node {gluster_node} is not. One more failure can"
        " lose data.",
        f"{_OUT_OF_SYNC} and on (namespace, set) {_COPIES} == 1"
        f" and on (namespace, set) {_leader('gluster_set_copies_wanted', 'set')} > 1",
    ),
    Alert(
        "GlusterCopyOutOfSync",
        WARNING,
        30,
        "Storage node {gluster_node} is not in sync: replica set {set} tolerates one failure fewer than"
        " planned.",
        f"{_OUT_OF_SYNC} and on (namespace, set) {_COPIES} > 1",
    ),
    Alert(
        "GlusterSplitBrain",
        CRITICAL,
        5,
        "Some files are in split-brain: their copies conflict, and reading them fails.",
        f"{_leader('gluster_volume_split_brain_entries')} > 0",
    ),
    Alert(
        "GlusterHealsStuck",
        WARNING,
        15,
        "Some files have fewer good copies than they should, and heals do not change that.",
        f"{_leader('gluster_volume_unhealable_entries')} > 0",
    ),
    Alert(
        "GlusterRequestBlocked",
        WARNING,
        1,
        "An application on {machine} hangs: it waits for a lock that {holder} holds.",
        f"{_leader('gluster_blocked_request', 'machine', 'holder')} > 0",
    ),
    Alert(
        "GlusterDiskFails",
        CRITICAL,
        5,
        "The disk of storage node {gluster_node} takes no writes: its copy falls behind the others.",
        'max by (namespace, gluster_node) (gluster_node_part_up{part="disk"}) == 0',
    ),
    Alert(
        "GlusterDiskFull",
        CRITICAL,
        5,
        "The disk of storage node {gluster_node} has less than 3 % left: writes are about to fail.",
        f"{_free('bytes')} < 0.03",
    ),
    Alert(
        "GlusterDiskLow",
        WARNING,
        15,
        "The disk of storage node {gluster_node} has less than 10 % left: when it is full, writes fail.",
        f"{_free('bytes')} < 0.1",
    ),
    Alert(
        "GlusterSharedDiskLow",
        WARNING,
        5,
        f"Storage node {{gluster_node}} shares the kubelet's disk, which has less than"
        f" {SHARED_DISK_LOW_PERCENT} % left: if it fills further, pods are evicted.",
        f"({_free('bytes')} < {SHARED_DISK_LOW_PERCENT / 100}"
        f" or {_free('inodes')} < {SHARED_DISK_LOW_PERCENT / 100})"
        " and on (namespace, gluster_node) gluster_disk_shared == 1",
    ),
    Alert(
        "GlusterDiskFullSoon",
        WARNING,
        60,
        "At the rate of the last six hours, the disk of storage node {gluster_node} will be full within"
        " three days.",
        "max by (namespace, gluster_node) (predict_linear(gluster_disk_free_bytes[6h], 259200)) < 0"
        f" and {_free('bytes')} < 0.4"
        " unless on (namespace) max by (namespace) (max_over_time(gluster_volume_moving_data[6h])) == 1",
    ),
    Alert(
        "GlusterInodesLow",
        WARNING,
        15,
        "The disk of storage node {gluster_node} has less than 5 % of its inodes left: without inodes, no"
        " file can be created.",
        f"{_free('inodes')} < 0.05",
    ),
    Alert(
        "GlusterDaemonDown",
        WARNING,
        15,
        "On storage node {gluster_node}, {part} is down: data is served, but repairs and changes wait for"
        " it.",
        'max by (namespace, gluster_node, part) (gluster_node_part_up{part=~"glusterd|heal_daemon"}) == 0',
    ),
    Alert(
        "GlusterPartHangs",
        WARNING,
        5,
        "On storage node {gluster_node}, {part} hangs repeatedly: clients wait each time until it is"
        " restarted.",
        "max by (namespace, gluster_node, part)"
        " (changes(gluster_node_part_hung[1h]) >= 4 or gluster_node_part_hung == 1) > 0",
    ),
    Alert(
        "GlusterCertificateEnds",
        WARNING,
        60,
        "The certificate of storage node {gluster_node} is not renewed: when it expires, all others refuse"
        " the node.",
        "min by (namespace, gluster_node) (gluster_node_certificate_seconds_left) < 1814400",
    ),
    Alert(
        "GlusterNodesMissing",
        WARNING,
        60,
        "Fewer storage nodes hold data than the stack asks for: the volume has less room than planned.",
        f"{_leader('gluster_members_joined')} < {_leader('gluster_members_wanted')} {_UNLESS_DATA_MOVES}",
    ),
    Alert(
        "GlusterShrinkStuck",
        WARNING,
        120,
        "Storage nodes are being removed, but no data is moving: nothing is lost, and their disks stay in"
        " use.",
        f"{_leader('gluster_members_leaving')} > 0 {_UNLESS_DATA_MOVES}",
    ),
    Alert(
        "GlusterRollStuck",
        WARNING,
        60,
        "A rolling restart is stuck: data is safe, but some storage nodes have the old image or settings.",
        "max by (namespace) (gluster_pods_outdated)"
        " == max by (namespace) (max_over_time(gluster_pods_outdated[1h]))"
        f" > 0 {_UNLESS_DATA_MOVES}",
    ),
    Alert(
        "GlusterNeedsOperator",
        WARNING,
        10,
        "The sidecars stopped before something that could cost data and need a decision: {kind}.",
        _leader(
            'gluster_troubles{kind!~"split_brain|unhealed|lock_wait|disk_full|disk_fails|no_copy_left"}',
            "kind",
        )
        + " > 0",
    ),
    Alert(
        "GlusterClaimNearlyFull",
        WARNING,
        5,
        "PVC {claim} in namespace {claim_namespace} is over 90 % full: soon its pods cannot add data.",
        f"{_leader('gluster_claim_used_bytes', 'claim_namespace', 'claim')}"
        f" / {_leader('gluster_claim_size_bytes', 'claim_namespace', 'claim')} > 0.9",
    ),
    Alert(
        "GlusterSnapshotFailing",
        WARNING,
        15,
        "The scheduled snapshots of PVC {claim} in namespace {claim_namespace} fail or are overdue: its"
        " recent changes cannot be restored from one.",
        f"{_leader('gluster_claim_schedule_failing', 'claim_namespace', 'claim')} == 1",
    ),
    Alert(
        "GlusterSnapshotsStopped",
        WARNING,
        60,
        "The controller does not report, so no PVC gets its scheduled snapshots.",
        "max by (namespace) (max_over_time(gluster_claims_scheduled[7d])) > 0"
        f" unless {_leader('gluster_claims_scheduled')}",
    ),
    Alert(
        "GlusterBackupOverdue",
        WARNING,
        15,
        "The last complete backup is too old: what was written since would be lost with the storage.",
        f"{_leader('gluster_backup_overdue')} == 1",
    ),
    Alert(
        "GlusterRehearsalOverdue",
        WARNING,
        15,
        "No restore rehearsal has passed for too long: it is not known whether the backups can be restored.",
        f"{_leader('gluster_rehearsal_overdue')} == 1",
    ),
    Alert(
        "GlusterBackupFailed",
        WARNING,
        15,
        "The last run of backups has failed and is not retried: some PVCs may have no recent backup.",
        f"{_leader('gluster_backup_given_up')} == 1",
    ),
    Alert(
        "GlusterRehearsalFailed",
        WARNING,
        15,
        "The last restore rehearsal has failed and is not retried: the backups may be damaged or out of"
        " reach.",
        f"{_leader('gluster_rehearsal_given_up')} == 1",
    ),
    Alert(
        "GlusterClockOff",
        WARNING,
        15,
        "The clock of node {machine} is off: data is served, but the ages of files may be misjudged.",
        f"{_leader('gluster_machine_clock_offset_seconds', 'machine')} != 0",
    ),
    Alert(
        "GlusterNoLeader",
        WARNING,
        5,
        "There is no leader: data is served, but nothing is repaired, replaced, grown or shrunk.",
        f"{_leader('gluster_sidecar_leader')} == 0",
    ),
    Alert(
        "GlusterLeaderChangesOften",
        WARNING,
        10,
        "The leader keeps changing: data is served, but repairs are interrupted.",
        "sum by (namespace) (changes(gluster_sidecar_leader[1h])) > 10",
    ),
    Alert(
        "GlusterSidecarBlind",
        WARNING,
        5,
        "The sidecar in pod {pod} cannot observe the cluster: whether its copy is in sync is not known.",
        "max by (namespace, pod) (gluster_sidecar_observation_age_seconds) > 300",
    ),
    Alert(
        "GlusterStateUnknown",
        WARNING,
        30,
        "It is not known how many copies of the data are in sync.",
        "count by (namespace) (gluster_sidecar_leader)"
        " unless on (namespace) count by (namespace) (last_over_time(gluster_set_copies_in_sync[5m]))",
    ),
    Alert(
        "GlusterMetricsMissing",
        CRITICAL,
        15,
        "No sidecar reports metrics: the storage may be down, and no other alert can fire.",
        "absent(gluster_sidecar_leader)",
    ),
)
