"""What runs in a storage pod.

The `daemon` keeps glusterd running. The `controller` is the sidecar: it lets the `planner` decide, and
publishes a `report`. `status` reads those reports back, for the command, the page and the backups.
The `tools` inspect a brick for `kubectl gluster`.
"""
