"""`kubectl gluster`: what is wrong with the storage cluster, what it means for data, and what to do.

Runs on an operator's workstation, or in one of our pods. Those lack the official client of Kubernetes, so
only `kube.access` imports it, and only when it connects.
"""
