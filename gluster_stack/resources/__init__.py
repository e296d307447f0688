"""The Kubernetes objects of a storage cluster, one subject a module."""
