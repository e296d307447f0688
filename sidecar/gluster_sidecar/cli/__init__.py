"""`kubectl gluster`: what is wrong with the storage cluster, what it means for data, and what to do.

Runs on an operator's workstation with `kubectl`, or in a pod of the cluster. On an operator's workstation it
needs only Python's standard library, so nothing here imports `kube.client` at the top of a module.
"""
