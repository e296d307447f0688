"""The Kubernetes side of an operation: its Job, the marks of its PVCs, and the pods that write to them."""
