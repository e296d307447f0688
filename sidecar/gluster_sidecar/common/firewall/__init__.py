"""The nftables tables that close the storage to all but the machines of the cluster."""
