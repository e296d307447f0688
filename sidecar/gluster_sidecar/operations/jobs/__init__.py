"""The Kubernetes side of an operation. design/operations.md describes it, and it begins at `operation`."""
