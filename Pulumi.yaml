# Made from the code by `make reference`.
name: gluster-stack
description: GlusterFS on Kubernetes - disks, nodes, a sidecar that keeps the volume, and a pod that uses it
requiredPulumiVersion: ">=3.208.0"
runtime:
  name: python
  options:
    toolchain: pip
    virtualenv: .venv
options:
  # An interrupted `up` may have changed what Pulumi's state does not know: look before deciding anything.
  refresh: always
# `pulumi new` writes these values into the first stack (docs/how-to/new-project.md).
template:
  config:
    replication:
      description: Copies of every file, and the size of a replica set. Each pair of copies gets a witness.
        It can later go only from 2 to 3.
      default: '2'
    nodeCount:
      description: Number of storage nodes with data, a multiple of `replication`. Each needs its own
        Kubernetes node. Raise it to grow, and lower it to shrink.
      default: '2'
# Numbers and switches have no `type`, with which Pulumi would refuse `100Gi` and `True`.
config:
  zones:
    type: array
    items:
      type: string
    default: []
    description: Zones of one region over which the copies of every file are spread. Empty means the one
      zone of Google's disks, or any zone with `storageClass`.
  storageClass:
    type: string
    default: ''
    description: StorageClass that provides the storage nodes' disks. If empty, the stack declares disks
      of Google Cloud.
  nodeCount:
    default: 2
    description: Number of storage nodes with data, a multiple of `replication`. Each needs its own Kubernetes
      node. Raise it to grow, and lower it to shrink.
  spareCount:
    default: 0
    description: Number of spare storage nodes beyond `nodeCount`, each with its own Kubernetes node and
      disk. A spare replaces a storage node that stays down.
  replication:
    default: 2
    description: Copies of every file, and the size of a replica set. Each pair of copies gets a witness.
      It can later go only from 2 to 3.
  arbiter:
    default: false
    description: Makes the third of three copies hold only names and attributes. It still breaks ties.
  graceSeconds:
    default: 1800
    description: Seconds that a storage node may stay away before a spare replaces it. Allow enough time
      to upgrade a Kubernetes node.
  environment:
    type: string
    default: test
    description: Value of the label `environment` on the storage pods.
  namespace:
    type: string
    default: ''
    description: Namespace of the storage cluster. Empty means `gluster`, which the stack creates. Any
      other must exist, unless `createNamespace` is set.
  createNamespace:
    default: false
    description: Creates the namespace. `pulumi destroy` then deletes it with all that is in it.
  clusterName:
    type: string
    default: glusterfs-cluster
    description: Name of the Service by which clients find the volume.
  clusterPort:
    default: 1
    description: Port of that Service. Any will do, because GlusterFS uses 24007.
  access:
    type: string
    default: machines
    description: 'Who may connect to GlusterFS: this cluster''s `machines`, or everybody who reaches them
      (`open`).'
  clientNetworks:
    type: array
    items:
      type: string
    default: []
    description: Addresses and networks of outside clients that may connect as well, such as 10.1.0.0/16.
  encryption:
    type: string
    default: ''
    description: 'Encryption between Kubernetes nodes: `tls` or `none`. Empty means `tls`, but a cluster
      that admits outside clients must choose. A change needs no pause (docs/security.md).'
  certificateAuthority:
    type: string
    default: ''
    description: Secret in the namespace, with `tls.crt` and `tls.key` of the authority that signs the
      Kubernetes nodes' certificates. If empty, the cluster creates its own.
  volumeName:
    type: string
    default: data
    description: Name of the GlusterFS volume.
  brickName:
    type: string
    default: data
    description: A storage node's disk is mounted at `/<brickName>`, and its brick is the folder `brick`
      there.
  profile:
    type: string
    default: general
    description: 'Preset of volume options: `general`, `small-files` or `large-files`.'
  volumeOptions:
    type: object
    default: {}
    description: Options of the GlusterFS volume, which override those of `profile` and `durability`.
      Set one by `pulumi config set --path 'volumeOptions["network.ping-timeout"]' 10`. features.shard,
      cluster.nufa, cluster.switch, cluster.use-anonymous-inode, storage.gfid2path and storage.linux-aio
      must keep their defaults.
  durability:
    type: string
    default: synced
    description: 'What survives a power cut: only what was `synced`, or also all `acknowledged` changes
      of names and attributes, which are then much slower (docs/performance.md).'
  diskSizeGb:
    default: 1000
    description: Size of each storage node's disk in GB. It can be raised later, but never lowered.
  witnessSizeGb:
    default: 0
    description: Size of each witness's disk in GB, if it needs more than an eighth of `diskSizeGb` (docs/copies.md).
      It can be raised later, but never lowered.
  diskType:
    type: string
    default: pd-balanced
    description: Google's type of new disks, such as pd-ssd or hyperdisk-balanced (docs/google.md). Existing
      disks keep their type, IOPS, throughput and key.
  diskIops:
    default: 0
    description: Operations per second of a new hyperdisk; 0 for Google's default.
  diskThroughput:
    default: 0
    description: MB per second of a new hyperdisk; 0 for Google's default.
  diskKey:
    type: string
    default: ''
    description: Cloud KMS key that encrypts new disks, as projects/P/locations/L/keyRings/R/cryptoKeys/K;
      empty for one of Google's.
  diskLabels:
    type: object
    default: {}
    description: Labels of the disks at Google, in addition to the stack's own.
  diskPrefix:
    type: string
    default: gluster-persistent-storage
    description: Storage node 1's disk is `<diskPrefix>-node-1-disk`, which must be unique in project
      and zone.
  fileSystem:
    type: string
    default: ''
    description: 'File system of Google''s disks: `xfs` or `ext4`. Empty means the one that the cluster
      was made with, and `xfs` for a new cluster.'
  protectDisks:
    default: true
    description: Refuses to delete storage nodes and their disks. Before a shrink or a destroy, turn it
      off and run `pulumi up`.
  retainDisks:
    default: false
    description: Leaves the disks at Google when a shrink or a destroy removes their storage nodes. Run
      `pulumi up` after setting it.
  snapshotHours:
    default: 0
    description: Hours between two snapshots of each disk, 24 at most; 0 for none (docs/how-to/snapshots.md).
  snapshotDays:
    default: 14
    description: Days that a snapshot is kept.
  image:
    type: string
    default: ''
    description: The storage's image, as the Kubernetes nodes can pull it. Only a released wheel has a
      default (docs/how-to/verify-release.md).
  holdOpVersion:
    default: false
    description: Keeps the operating version of GlusterFS after an upgrade, and gives no PVC a home, so
      that you can return to the old image (docs/how-to/upgrade.md).
  imagePullPolicy:
    type: string
    default: IfNotPresent
    description: 'When a Kubernetes node pulls the image: `IfNotPresent`, `Always` or `Never`.'
  imagePullSecrets:
    type: array
    items:
      type: string
    default: []
    description: Names of Secrets in the namespace by which the Kubernetes nodes may pull the image.
  architectures:
    type: array
    items:
      type: string
    default: []
    description: CPU architectures that can run the image, such as amd64; empty if all Kubernetes nodes
      can.
  sleepSeconds:
    default: 5
    description: Seconds between two reconciliations of a sidecar when nothing happens.
  unhealthySeconds:
    default: 15
    description: Seconds that a sidecar waits after a failed reconciliation.
  provisioning:
    default: true
    description: Declares a StorageClass, and the Deployment gluster-controller that gives each of its
      PVCs a folder with a quota.
  claimClass:
    type: string
    default: ''
    description: Name of the StorageClass for PVCs; empty for `<namespace>-shared`. After a change, PVCs
      of the former class cannot grow.
  defaultClaimClass:
    default: false
    description: Gives `claimClass` to PVCs that name none. Of several default classes, Kubernetes takes
      the newest.
  claimParameters:
    type: object
    default: {}
    description: 'Parameters of that class, for new PVCs: `owner`, `group`, `mode`, `onDelete`, `holdSeconds`,
      `multiAttach`, `snapshots` and `placement` (docs/claims.md).'
  trashDays:
    default: 7
    description: Days for which the files of a deleted PVC can be restored.
  overcommitPercent:
    default: 100
    description: How much PVCs and snapshots may request in total, in percent of the volume's size; 0
      for no limit.
  copyRate:
    default: 100
    description: MB per second that snapshots, clones and restores may copy together.
  evictBrokenPods:
    default: true
    description: Evicts a pod that a restarted client has left with a dead mount. It respects disruption
      budgets.
  csiRegistry:
    type: string
    default: registry.k8s.io/sig-storage
    description: Where the images of Kubernetes' CSI sidecars are, or a mirror that keeps their digests.
  sampleApp:
    default: false
    description: Runs the Deployment gluster-sample-app, which mounts the volume at /mnt/glusterfs.
  statusPage:
    default: false
    description: Runs the Deployment gluster-page, which serves `kubectl gluster page` and keeps the charts
      of the last day.
  scrubSchedule:
    type: string
    default: 0 2 * * 6
    description: When the CronJob gluster-scrub compares all copies, as a cron schedule in UTC; empty
      for never. It reports differences and repairs nothing.
  scrubRate:
    default: 50
    description: MB per second that each storage node may read during a scheduled scrub.
  backup:
    type: object
    default: {}
    description: 'Backups of all PVCs with restic: `repository`, and optionally `secret`, `schedule`,
      `keepDaily` and the other keys in docs/backup.md. Empty for none.'
  nodeSelector:
    type: object
    default: {}
    description: Labels that a Kubernetes node must have to run a storage node, such as a node pool's.
  clientNodeSelector:
    type: object
    default: {}
    description: Labels that a Kubernetes node must have for its pods to mount the volume; empty for all.
  checkCluster:
    default: true
    description: Makes the preview refuse what the Kubernetes cluster cannot run (docs/how-to/change-settings.md).
      Turn it off if an autoscaler adds the nodes.
  clusterDomain:
    type: string
    default: cluster.local
    description: DNS suffix of the Services in this Kubernetes cluster.
  kubeletFolder:
    type: string
    default: /var/lib/kubelet
    description: Root directory of the kubelet. k0s and MicroK8s have it elsewhere (docs/kubernetes.md).
  tolerations:
    type: array
    items:
      type: object
    default: []
    description: Tolerations of the storage nodes' pods, as in a pod's manifest.
  priorityClass:
    type: string
    default: ''
    description: Priority class of the storage nodes and the driver. Empty means `system-node-critical`,
      whose pods are the last to be evicted or killed.
  glusterdRequests:
    type: object
    default:
      cpu: 100m
      memory: 256Mi
    description: Resource requests of glusterd and its bricks. A value replaces the whole default.
  glusterdLimits:
    type: object
    default: {}
    description: Resource limits of glusterd and its bricks. A brick that exceeds the memory limit is
      killed.
  sidecarRequests:
    type: object
    default:
      cpu: 20m
      memory: 64Mi
    description: Resource requests of the sidecar.
  sidecarLimits:
    type: object
    default: {}
    description: Resource limits of the sidecar.
  monitoring:
    type: string
    default: none
    description: 'Who scrapes the metrics and raises the alerts: `none`, `prometheus-operator` (a PodMonitor
      and a PrometheusRule) or `google` (a PodMonitoring and Rules for its managed Prometheus).'
  monitoringLabels:
    type: object
    default: {}
    description: Labels by which Prometheus selects the objects that `monitoring` creates, such as `release`
      with the name of the Helm release.
  measureLatency:
    default: false
    description: Makes bricks time their clients' requests, for the metric `gluster_brick_request_seconds`.
  runbookUrl:
    type: string
    default: ''
    description: Web address of your copy of the folder docs/runbooks. Each alert then links to its page
      in the annotation `runbookUrl`.
  logLevel:
    type: string
    default: info
    description: 'Lowest level that the sidecars and the CSI driver log: `debug` (adds API requests and
      queries of glusterd), `info`, `warning` or `error`. A change restarts the storage nodes one by one,
      and reaches a client when its pod is replaced.'
  kubeContext:
    type: string
    default: ''
    description: Context of the kubeconfig. Without it, `kubernetes:context` or the current one applies.
      A stack stays on the cluster where it was created.
