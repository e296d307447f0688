"""The nftables tables that close the storage to all but the Kubernetes nodes of the cluster."""
