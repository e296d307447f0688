"""I/O with Kubernetes, glusterd, programs, disks and files. This package makes no decisions."""
