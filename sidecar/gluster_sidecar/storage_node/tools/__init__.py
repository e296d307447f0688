"""Programs that `kubectl gluster` runs on a node. `contract.tools` has the names by which it calls them."""
