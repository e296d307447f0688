"""Entry points only. The code is in `storage_node.daemon`."""
