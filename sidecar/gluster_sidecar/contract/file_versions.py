"""How a team asks the controller what its snapshots have at a path. Pure.

The question is an annotation of the team's PVC, and the controller replaces it with the answer. So Kubernetes
decides who may ask, and the team needs no right in the storage's namespace. Whoever may ask can also write an
answer, so the image of a restore is in the PVC's status, which no role for teams can write.
"""

from __future__ import annotations

import json
import posixpath
from dataclasses import dataclass
from datetime import datetime
from typing import Final

from gluster_sidecar.codec import decode, encode
from gluster_sidecar.errors import MALFORMED_OBJECT_ERRORS

from .objects import DOMAIN
from .refusal import invalid

PREFIX: Final = f"versions.{DOMAIN}/"
"""A random name follows it in the annotation's key, so that several can ask at once."""
POD_CONDITION: Final = f"{DOMAIN}/RestorePod"
"""The type of a PVC's condition. Its message has, as JSON, the part of a pod's spec that names the image and
the Kubernetes nodes that can mount."""
MOST_VERSIONS: Final = 200
"""All annotations of an object hold 256 KiB."""
LONGEST_PATH: Final = 4096


@dataclass(frozen=True, slots=True)
class Version:
    snapshot: str
    """The name of the newest VolumeSnapshot that has it."""
    taken: datetime
    snapshot_size: int
    """What a PVC must request to show that."""
    mode: int
    owner: int
    group: int
    size: int
    modified: int
    """In seconds since 1970."""
    snapshots: int = 1
    """How many in a row have it."""


@dataclass(frozen=True, slots=True)
class Answer:
    at: datetime
    refusal: str = ""
    versions: tuple[Version, ...] = ()
    """The newest first."""
    omitted: int = 0
    searched: int = 0
    """The number of snapshots."""
    storage_namespace: str = ""
    storage_class: str = ""
    """For a PVC that shows one of the snapshots."""


@dataclass(frozen=True, slots=True)
class Question:
    path: str = ""
    snapshot: str = ""
    """The only one to look at, which may be of another PVC of the namespace."""
    answer: Answer | None = None

    def text(self) -> str:
        return json.dumps(encode(self), separators=(",", ":"))

    @staticmethod
    def parse(text: str) -> Question | None:
        """Returns None for anything else."""
        try:
            question = decode(Question, json.loads(text))
        except (*MALFORMED_OBJECT_ERRORS, RecursionError):
            return None
        return question if question.answer is None or question.answer.at.tzinfo else None


def names_in(path: str) -> tuple[str, ...]:
    """Splits a path that begins at a PVC's top. Raises Refusal for one that could leave it.

    >>> names_in("/reports//./march.pdf"), names_in(".")
    (('reports', 'march.pdf'), ())
    """
    names = tuple(name for name in path.split(posixpath.sep) if name not in ("", "."))
    if ".." in names or "\0" in path or len(path) > LONGEST_PATH:
        raise invalid(f"the path {path[:100]!r} must begin at the top of the PVC, and have no `..`")
    return names
