"""What changes many files at once, on an operator's order: `backup`, `importer` and `recovery`.

They share the engine in `changes`, which also reverts a PVC. `kubectl gluster` gives them their `orders`.
"""
