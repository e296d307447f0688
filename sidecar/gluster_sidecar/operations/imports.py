"""What `kubectl gluster import` and its Jobs agree on. Pure."""

from __future__ import annotations

import re
from dataclasses import dataclass
from enum import StrEnum
from typing import Final
from urllib.parse import unquote

from gluster_sidecar.contract import DOMAIN

COMMAND: Final = ("python3", "-m", "gluster_sidecar.importer")
JOB_COMMAND: Final = ("python3", "-m", "gluster_sidecar.operations.importer.job")
CONTAINER: Final = "import"
ORDERS: Final = {"TARGET": f"{DOMAIN}/target", "TERMS": f"{DOMAIN}/terms"}
"""The variables of a copy, and the annotations of its pod that they come from."""
MOST_COPIES: Final = 4
"""A source that is in use can keep a tight quota too small for both versions."""
SOURCE_FOLDER: Final = "/source"
TARGET_FOLDER: Final = "/target"
FORMS: Final = "pvc/NAME, nfs://HOST/PATH or glusterfs://HOST/VOLUME[/PATH]"
_ADDRESS: Final = re.compile(
    r"(?P<kind>nfs|gluster|glusterfs)://(?P<host>\w[-\w.]*)(:(?P<port>[0-9]{1,5})?)?/*(?P<path>(?<=[/:]).*)",
    re.IGNORECASE | re.ASCII,
)
_CLAIM: Final = re.compile(r"(?:pvc/|persistentvolumeclaim/)?((?:[-a-z0-9]+/)?[a-z0-9][-a-z0-9.]*)")


class Verb(StrEnum):
    MEASURE = "measure"
    COPY = "copy"
    FINAL = "final"


class Kind(StrEnum):
    CLAIM = "pvc"
    NFS = "nfs"
    GLUSTERFS = "glusterfs"


@dataclass(frozen=True, slots=True)
class Share:
    """The source of an import."""

    kind: Kind
    name: str
    """Of the PVC or the volume, or the path of the export."""
    host: str = ""
    port: str = ""
    folder: str = ""
    """In the volume."""


@dataclass(frozen=True, slots=True)
class Measured:
    names: int = 0
    usage: int = 0
    """As a PVC counts it."""
    has_acls: bool = False


@dataclass(frozen=True, slots=True)
class Target:
    """What the operation knows of the PVC, and its copy cannot see."""

    title: str = "the PVC"
    source: str = ""
    is_imported: bool = False
    """Whether an import of that source has created it, and has not had its final run."""
    baseline: str = ""
    was_interrupted: bool = False
    quota: int = 0
    trash: int = 0
    keeps_journal: bool = False
    """Whether an earlier Job of this import may have set files aside."""


def parse_share(text: str) -> Share:
    """Raises ValueError.

    >>> parse_share("GlusterFS://old:/home/a%20b/").folder, parse_share("nfs://10.0.0.2:/srv/").name
    ('a b', '/srv')
    """
    if claim := _CLAIM.fullmatch(text.strip()):
        return Share(Kind.CLAIM, claim[1])
    if not (address := _ADDRESS.fullmatch(text.strip())):
        raise ValueError(f"SOURCE {text!r} must be {FORMS}")
    names = [name for name in unquote(address["path"]).split("/") if name not in ("", ".")]
    if ".." in names:
        raise ValueError(f"SOURCE {text!r} must have a path without `..`")
    if address["kind"].lower() == Kind.NFS:
        if address["port"]:
            raise ValueError(
                f"SOURCE {text!r} has a port: make it a PVC with that mount option, and name that"
            )
        return Share(Kind.NFS, "/" + "/".join(names), address["host"])
    if not names:
        raise ValueError(f"SOURCE {text!r} lacks the volume: glusterfs://{address['host']}/VOLUME")
    return Share(Kind.GLUSTERFS, names[0], address["host"], address["port"] or "", "/".join(names[1:]))
