"""Runs glusterd on a node's disk, and reports to the sidecar what only glusterd's container can see."""
