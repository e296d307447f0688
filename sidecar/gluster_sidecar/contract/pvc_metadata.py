"""The labels and annotations that a PVC keeps through the trash and through a backup. Pure."""

from __future__ import annotations

import re
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any, Final

from . import (
    BORROW_ANNOTATION,
    CHANGED_BY_ANNOTATION,
    IMPORTED_ANNOTATION,
    IMPORTED_FILES_ANNOTATION,
    RESTORING_ANNOTATION,
    USAGE_ANNOTATION,
    file_versions,
)

COMMAND_ANNOTATIONS: Final = (
    BORROW_ANNOTATION,
    RESTORING_ANNOTATION,
    CHANGED_BY_ANNOTATION,
    IMPORTED_ANNOTATION,
    IMPORTED_FILES_ANNOTATION,
    USAGE_ANNOTATION,
)
"""These would be wrong on a restored PVC. A backup of 0.3.0 may have recorded one."""
LONGEST_ANNOTATION: Final = 4096
_TRANSIENT: Final = re.compile(
    "|".join(
        [
            r"([a-z.]+\.)?(kubernetes\.io|pulumi\.com)/.*",
            f"{re.escape(file_versions.PREFIX)}.*",
            *map(re.escape, COMMAND_ANNOTATIONS),
        ]
    )
)
"""Annotations that are about one object's life, and would be wrong on a new one."""


@dataclass(frozen=True, slots=True)
class Metadata:
    labels: tuple[tuple[str, str], ...] = ()
    annotations: tuple[tuple[str, str], ...] = ()


def lasting(metadata: Mapping[str, Any]) -> Metadata:
    """
    >>> lasting({"annotations": {"pv.kubernetes.io/bind-completed": "yes", "team": "shop"}})
    Metadata(labels=(), annotations=(('team', 'shop'),))
    """
    annotations = (
        (key, value)
        for key, value in (metadata.get("annotations") or {}).items()
        if not _TRANSIENT.fullmatch(key) and len(value) <= LONGEST_ANNOTATION
    )
    return Metadata(tuple(sorted((metadata.get("labels") or {}).items())), tuple(sorted(annotations)))
