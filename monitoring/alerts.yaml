# Made from the code by `make reference`.
# For `rule_files` of a Prometheus; docs/monitoring.md tells of other ways.
groups:
- name: gluster-stack
  rules:
  - alert: GlusterSetLost
    expr: max by (namespace) (max_over_time(gluster_troubles{kind="no_copy_left"}[5m])) > 0
    for: 1m
    labels:
      severity: critical
    annotations:
      summary: 'A replica set is lost, and its PVCs lack files: `kubectl gluster recover` shows their
        backups.'
      runbook: docs/runbooks/GlusterSetLost.md
  - alert: GlusterNoCopyInSync
    expr: max by (namespace, set) (max_over_time(gluster_set_copies_in_sync[5m])) == 0
    for: 5m
    labels:
      severity: critical
    annotations:
      summary: 'No copy in replica set {{ $labels.set }} is known to have every write: files may be missing
        or old.'
      runbook: docs/runbooks/GlusterNoCopyInSync.md
  - alert: GlusterOneCopyLeft
    expr: max by (namespace, set, gluster_node) (max_over_time(gluster_brick_in_sync[5m])) == 0 and on
      (namespace, set) max by (namespace, set) (max_over_time(gluster_set_copies_in_sync[5m])) == 1 and
      on (namespace, set) max by (namespace, set) (max_over_time(gluster_set_copies_wanted[5m])) > 1
    for: 15m
    labels:
      severity: critical
    annotations:
      summary: Replica set {{ $labels.set }} has one copy in sync; storage node {{ $labels.gluster_node
        }} is not. One more failure can lose data.
      runbook: docs/runbooks/GlusterOneCopyLeft.md
  - alert: GlusterCopyOutOfSync
    expr: max by (namespace, set, gluster_node) (max_over_time(gluster_brick_in_sync[5m])) == 0 and on
      (namespace, set) max by (namespace, set) (max_over_time(gluster_set_copies_in_sync[5m])) > 1
    for: 30m
    labels:
      severity: warning
    annotations:
      summary: 'Storage node {{ $labels.gluster_node }} is not in sync: replica set {{ $labels.set }}
        tolerates one failure fewer than planned.'
      runbook: docs/runbooks/GlusterCopyOutOfSync.md
  - alert: GlusterSplitBrain
    expr: max by (namespace) (max_over_time(gluster_volume_split_brain_entries[5m])) > 0
    for: 5m
    labels:
      severity: critical
    annotations:
      summary: 'Some files are in split-brain: their copies conflict, and reading them fails.'
      runbook: docs/runbooks/GlusterSplitBrain.md
  - alert: GlusterHealsStuck
    expr: max by (namespace) (max_over_time(gluster_volume_unhealable_entries[5m])) > 0
    for: 15m
    labels:
      severity: warning
    annotations:
      summary: Some files have fewer good copies than they should, and heals do not change that.
      runbook: docs/runbooks/GlusterHealsStuck.md
  - alert: GlusterRequestBlocked
    expr: max by (namespace, machine, holder) (max_over_time(gluster_blocked_request[5m])) > 0
    for: 1m
    labels:
      severity: warning
    annotations:
      summary: 'An application on {{ $labels.machine }} hangs: it waits for a lock that {{ $labels.holder
        }} holds.'
      runbook: docs/runbooks/GlusterRequestBlocked.md
  - alert: GlusterDiskFails
    expr: max by (namespace, gluster_node) (gluster_node_part_up{part="disk"}) == 0
    for: 5m
    labels:
      severity: critical
    annotations:
      summary: 'The disk of storage node {{ $labels.gluster_node }} takes no writes: its copy falls behind
        the others.'
      runbook: docs/runbooks/GlusterDiskFails.md
  - alert: GlusterDiskFull
    expr: min by (namespace, gluster_node) (gluster_disk_free_bytes / (gluster_disk_free_bytes + gluster_disk_used_bytes))
      < 0.03
    for: 5m
    labels:
      severity: critical
    annotations:
      summary: 'The disk of storage node {{ $labels.gluster_node }} has less than 3 % left: writes are
        about to fail.'
      runbook: docs/runbooks/GlusterDiskFull.md
  - alert: GlusterDiskLow
    expr: min by (namespace, gluster_node) (gluster_disk_free_bytes / (gluster_disk_free_bytes + gluster_disk_used_bytes))
      < 0.1
    for: 15m
    labels:
      severity: warning
    annotations:
      summary: 'The disk of storage node {{ $labels.gluster_node }} has less than 10 % left: when it is
        full, writes fail.'
      runbook: docs/runbooks/GlusterDiskLow.md
  - alert: GlusterSharedDiskLow
    expr: (min by (namespace, gluster_node) (gluster_disk_free_bytes / (gluster_disk_free_bytes + gluster_disk_used_bytes))
      < 0.25 or min by (namespace, gluster_node) (gluster_disk_free_inodes / (gluster_disk_free_inodes
      + gluster_disk_used_inodes)) < 0.25) and on (namespace, gluster_node) gluster_disk_shared == 1
    for: 5m
    labels:
      severity: warning
    annotations:
      summary: 'Storage node {{ $labels.gluster_node }} shares the kubelet''s disk, which has less than
        25 % left: if it fills further, pods are evicted.'
      runbook: docs/runbooks/GlusterSharedDiskLow.md
  - alert: GlusterDiskFullSoon
    expr: max by (namespace, gluster_node) (predict_linear(gluster_disk_free_bytes[6h], 259200)) < 0 and
      min by (namespace, gluster_node) (gluster_disk_free_bytes / (gluster_disk_free_bytes + gluster_disk_used_bytes))
      < 0.4 unless on (namespace) max by (namespace) (max_over_time(gluster_volume_moving_data[6h])) ==
      1
    for: 60m
    labels:
      severity: warning
    annotations:
      summary: At the rate of the last six hours, the disk of storage node {{ $labels.gluster_node }}
        will be full within three days.
      runbook: docs/runbooks/GlusterDiskFullSoon.md
  - alert: GlusterInodesLow
    expr: min by (namespace, gluster_node) (gluster_disk_free_inodes / (gluster_disk_free_inodes + gluster_disk_used_inodes))
      < 0.05
    for: 15m
    labels:
      severity: warning
    annotations:
      summary: 'The disk of storage node {{ $labels.gluster_node }} has less than 5 % of its inodes left:
        without inodes, no file can be created.'
      runbook: docs/runbooks/GlusterInodesLow.md
  - alert: GlusterDaemonDown
    expr: max by (namespace, gluster_node, part) (gluster_node_part_up{part=~"glusterd|heal_daemon"})
      == 0
    for: 15m
    labels:
      severity: warning
    annotations:
      summary: 'On storage node {{ $labels.gluster_node }}, {{ $labels.part }} is down: data is served,
        but repairs and changes wait for it.'
      runbook: docs/runbooks/GlusterDaemonDown.md
  - alert: GlusterPartHangs
    expr: max by (namespace, gluster_node, part) (changes(gluster_node_part_hung[1h]) >= 4 or gluster_node_part_hung
      == 1) > 0
    for: 5m
    labels:
      severity: warning
    annotations:
      summary: 'On storage node {{ $labels.gluster_node }}, {{ $labels.part }} hangs repeatedly: clients
        wait each time until it is restarted.'
      runbook: docs/runbooks/GlusterPartHangs.md
  - alert: GlusterCertificateEnds
    expr: min by (namespace, gluster_node) (gluster_node_certificate_seconds_left) < 1814400
    for: 60m
    labels:
      severity: warning
    annotations:
      summary: 'The certificate of storage node {{ $labels.gluster_node }} is not renewed: when it expires,
        all others refuse the node.'
      runbook: docs/runbooks/GlusterCertificateEnds.md
  - alert: GlusterNodesMissing
    expr: max by (namespace) (max_over_time(gluster_members_joined[5m])) < max by (namespace) (max_over_time(gluster_members_wanted[5m]))
      unless on (namespace) max by (namespace) (max_over_time(gluster_volume_moving_data[5m])) == 1
    for: 60m
    labels:
      severity: warning
    annotations:
      summary: 'Fewer storage nodes hold data than the stack asks for: the volume has less room than planned.'
      runbook: docs/runbooks/GlusterNodesMissing.md
  - alert: GlusterShrinkStuck
    expr: max by (namespace) (max_over_time(gluster_members_leaving[5m])) > 0 unless on (namespace) max
      by (namespace) (max_over_time(gluster_volume_moving_data[5m])) == 1
    for: 120m
    labels:
      severity: warning
    annotations:
      summary: 'Storage nodes are being removed, but no data is moving: nothing is lost, and their disks
        stay in use.'
      runbook: docs/runbooks/GlusterShrinkStuck.md
  - alert: GlusterRollStuck
    expr: max by (namespace) (gluster_pods_outdated) == max by (namespace) (max_over_time(gluster_pods_outdated[1h]))
      > 0 unless on (namespace) max by (namespace) (max_over_time(gluster_volume_moving_data[5m])) ==
      1
    for: 60m
    labels:
      severity: warning
    annotations:
      summary: 'A rolling restart is stuck: data is safe, but some storage nodes have the old image or
        settings.'
      runbook: docs/runbooks/GlusterRollStuck.md
  - alert: GlusterNeedsOperator
    expr: max by (namespace, kind) (max_over_time(gluster_troubles{kind!~"split_brain|unhealed|lock_wait|disk_full|disk_fails|no_copy_left"}[5m]))
      > 0
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: 'The sidecars stopped before something that could cost data and need a decision: {{ $labels.kind
        }}.'
      runbook: docs/runbooks/GlusterNeedsOperator.md
  - alert: GlusterClaimNearlyFull
    expr: max by (namespace, claim_namespace, claim) (max_over_time(gluster_claim_used_bytes[5m])) / max
      by (namespace, claim_namespace, claim) (max_over_time(gluster_claim_size_bytes[5m])) > 0.9
    for: 5m
    labels:
      severity: warning
    annotations:
      summary: 'PVC {{ $labels.claim }} in namespace {{ $labels.claim_namespace }} is over 90 % full:
        soon its pods cannot add data.'
      runbook: docs/runbooks/GlusterClaimNearlyFull.md
  - alert: GlusterSnapshotFailing
    expr: max by (namespace, claim_namespace, claim) (max_over_time(gluster_claim_schedule_failing[5m]))
      == 1
    for: 15m
    labels:
      severity: warning
    annotations:
      summary: 'The scheduled snapshots of PVC {{ $labels.claim }} in namespace {{ $labels.claim_namespace
        }} fail or are overdue: its recent changes cannot be restored from one.'
      runbook: docs/runbooks/GlusterSnapshotFailing.md
  - alert: GlusterSnapshotsStopped
    expr: max by (namespace) (max_over_time(gluster_claims_scheduled[7d])) > 0 unless max by (namespace)
      (max_over_time(gluster_claims_scheduled[5m]))
    for: 60m
    labels:
      severity: warning
    annotations:
      summary: The controller does not report, so no PVC gets its scheduled snapshots.
      runbook: docs/runbooks/GlusterSnapshotsStopped.md
  - alert: GlusterBackupOverdue
    expr: max by (namespace) (max_over_time(gluster_backup_overdue[5m])) == 1
    for: 15m
    labels:
      severity: warning
    annotations:
      summary: 'The last complete backup is too old: what was written since would be lost with the storage.'
      runbook: docs/runbooks/GlusterBackupOverdue.md
  - alert: GlusterRehearsalOverdue
    expr: max by (namespace) (max_over_time(gluster_rehearsal_overdue[5m])) == 1
    for: 15m
    labels:
      severity: warning
    annotations:
      summary: 'No restore rehearsal has passed for too long: it is not known whether the backups can
        be restored.'
      runbook: docs/runbooks/GlusterRehearsalOverdue.md
  - alert: GlusterBackupFailed
    expr: max by (namespace) (max_over_time(gluster_backup_given_up[5m])) == 1
    for: 15m
    labels:
      severity: warning
    annotations:
      summary: 'The last run of backups has failed and is not retried: some PVCs may have no recent backup.'
      runbook: docs/runbooks/GlusterBackupFailed.md
  - alert: GlusterRehearsalFailed
    expr: max by (namespace) (max_over_time(gluster_rehearsal_given_up[5m])) == 1
    for: 15m
    labels:
      severity: warning
    annotations:
      summary: 'The last restore rehearsal has failed and is not retried: the backups may be damaged or
        out of reach.'
      runbook: docs/runbooks/GlusterRehearsalFailed.md
  - alert: GlusterClockOff
    expr: max by (namespace, machine) (max_over_time(gluster_machine_clock_offset_seconds[5m])) != 0
    for: 15m
    labels:
      severity: warning
    annotations:
      summary: 'The clock of node {{ $labels.machine }} is off: data is served, but the ages of files
        may be misjudged.'
      runbook: docs/runbooks/GlusterClockOff.md
  - alert: GlusterNoLeader
    expr: max by (namespace) (max_over_time(gluster_sidecar_leader[5m])) == 0
    for: 5m
    labels:
      severity: warning
    annotations:
      summary: 'There is no leader: data is served, but nothing is repaired, replaced, grown or shrunk.'
      runbook: docs/runbooks/GlusterNoLeader.md
  - alert: GlusterLeaderChangesOften
    expr: sum by (namespace) (changes(gluster_sidecar_leader[1h])) > 10
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: 'The leader keeps changing: data is served, but repairs are interrupted.'
      runbook: docs/runbooks/GlusterLeaderChangesOften.md
  - alert: GlusterSidecarBlind
    expr: max by (namespace, pod) (gluster_sidecar_observation_age_seconds) > 300
    for: 5m
    labels:
      severity: warning
    annotations:
      summary: 'The sidecar in pod {{ $labels.pod }} cannot observe the cluster: whether its copy is in
        sync is not known.'
      runbook: docs/runbooks/GlusterSidecarBlind.md
  - alert: GlusterStateUnknown
    expr: count by (namespace) (gluster_sidecar_leader) unless on (namespace) count by (namespace) (last_over_time(gluster_set_copies_in_sync[5m]))
    for: 30m
    labels:
      severity: warning
    annotations:
      summary: It is not known how many copies of the data are in sync.
      runbook: docs/runbooks/GlusterStateUnknown.md
  - alert: GlusterMetricsMissing
    expr: absent(gluster_sidecar_leader)
    for: 15m
    labels:
      severity: critical
    annotations:
      summary: 'No sidecar reports metrics: the storage may be down, and no other alert can fire.'
      runbook: docs/runbooks/GlusterMetricsMissing.md
