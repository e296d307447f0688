"""Parses Kubernetes objects into `model` types. Only this package reads what others may have written.

Anybody can change a ConfigMap. One that does not parse is ignored and reported (`Cluster.unreadable`), and
everything else continues.
"""

from .homes import homes
from .nodes import bricks_guarded, disk_reach, guarded, open_zones, pod
from .plan import as_it_is, plan
from .reports import format_blames, format_unclean, member, members
from .status import notes
from .values import SHOWN, Unreadable, is_there

__all__ = [
    "SHOWN",
    "Unreadable",
    "as_it_is",
    "bricks_guarded",
    "disk_reach",
    "format_blames",
    "format_unclean",
    "guarded",
    "homes",
    "is_there",
    "member",
    "members",
    "notes",
    "open_zones",
    "plan",
    "pod",
]
