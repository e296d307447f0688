"""A stand-in for Google's persistent disk driver, `pd.csi.storage.gke.io`, based on loop devices.

A controller runs in the hub and a node driver on each machine. The real external-attacher, external-resizer
and kubelet call them. Disks are files that the stand-in for Pulumi's `gcp` provider creates.

Not simulated: torn sectors and loss of synced data; encryption keys; regional disks, snapshots, clones and
dynamic provisioning (Pulumi creates the disks, and volumes are static); raw block volumes; multi-attach,
read-only or not; throughput and IOPS limits; Google's attach latency; fsck before mounting.
"""
