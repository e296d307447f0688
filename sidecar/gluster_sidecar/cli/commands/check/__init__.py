"""`kubectl gluster check`: proves a cluster before and after the installation.

`requirements` and `storage` read the API. `trial` tries a PVC in a `sandbox`, where `file_checks` run the
`probe` in a pod on each node.
"""

from .command import execute, register

__all__ = ["execute", "register"]
