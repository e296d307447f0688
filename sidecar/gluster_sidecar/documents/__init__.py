"""Kubernetes' objects as the nouns of `model`: the one place where what others may have written is read.

Anybody may change a ConfigMap. One that does not parse is set aside and named (`Cluster.unreadable`), and
everything else goes on.
"""

from .nodes import bricks_guarded, guarded, pod
from .reports import format_blames, format_unclean, member, members
from .status import notes
from .values import SHOWN, Unreadable, is_there
from .wanted import as_it_is, plan

__all__ = [
    "SHOWN",
    "Unreadable",
    "as_it_is",
    "bricks_guarded",
    "format_blames",
    "format_unclean",
    "guarded",
    "is_there",
    "member",
    "members",
    "notes",
    "plan",
    "pod",
]
