"""What a pod asks for: a volume, a folder in it, how to mount it. Pure."""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping
from dataclasses import asdict, dataclass, field, fields
from typing import Any, Final

from . import claims, mount_options
from .refusal import Code, Refusal, invalid

VOLUME: Final = "volume"
"""The PersistentVolume attribute that names the GlusterFS volume. The default is the stack's volume."""
DIRECTORY: Final = "directory"
"""The attribute that names the folder to mount. The default is the whole volume."""
MAKE_DIRECTORY: Final = "makeDirectory"
"""If this attribute is `true`, the driver creates a missing folder (owner root, mode 0755)."""
ATTRIBUTES: Final = (VOLUME, DIRECTORY, MAKE_DIRECTORY)

_VOLUME: Final = re.compile(r"[A-Za-z0-9_][A-Za-z0-9_.-]{0,63}")
_GROUP: Final = re.compile(r"[0-9]{1,9}")
_LONGEST_NAME: Final = 255


_TYPES: Final[Mapping[str, tuple[type, ...]]] = {
    "volume_id": (str,),
    "volume": (str,),
    "directory": (str,),
    "make_directory": (bool,),
    "options": (list,),
    "read_only": (bool,),
    "no_exec": (bool,),
    "no_symlinks": (bool,),
    "read_only_client": (bool,),
    "group": (int, type(None)),
    "pod": (str,),
}
"""The JSON types of the fields of a Use."""


@dataclass(frozen=True, slots=True)
class Use:
    """Describes what is mounted at one target path."""

    volume_id: str
    volume: str
    directory: str = ""
    """Without slashes at the ends; empty for the whole volume."""
    make_directory: bool = False
    options: tuple[str, ...] = ()
    read_only: bool = False
    group: int | None = None
    """The pod's fsGroup."""
    pod: str = field(default="", compare=False)
    """The pod as `NAMESPACE/NAME/UID`; empty if not known. The plugin sends it in a separate call."""
    no_exec: bool = False
    no_symlinks: bool = False
    read_only_client: bool = field(default=False, compare=False)
    """Whether the file system itself must be read-only. From runc 1.2 on, a container whose pod does not ask
    for `readOnly` can write through a bind mount that is read-only. It is not compared, because a target that
    an older holder has published keeps its client."""

    def words(self) -> str:
        """Returns a description for logs and error messages."""
        where = f"{self.volume}/{self.directory}".rstrip("/")
        more = ["read-only"] if self.read_only else [] if self.group is None else [f"fsGroup {self.group}"]
        how = ", ".join([self.volume_id, *more, *self.options])
        return f"{where} ({how})"

    def to_json(self) -> dict[str, Any]:
        """Omits default values, because the holder is often older than the plugin and knows fewer fields."""
        usual = {field.name: field.default for field in fields(self)}
        return {name: value for name, value in asdict(self).items() if value != usual[name]}

    @classmethod
    def from_json(cls, found: Mapping[str, Any]) -> Use:
        """Reverses `to_json`. Raises TypeError for malformed input, Refusal for a newer version's fields."""
        if unknown := sorted(found.keys() - {field.name for field in fields(cls)}):
            raise Refusal(
                Code.FAILED_PRECONDITION,
                f"the gluster-client pod of this node is too old for {', '.join(unknown)}: delete it, and"
                " its DaemonSet makes one of the new version",
            )
        return cls(**{**found, "options": tuple(found.get("options", ()))})

    @classmethod
    def recorded(cls, found: object) -> tuple[Use, list[str]]:
        """Parses a record entry from any holder version. Returns the Use and the names of unknown fields.
        Raises Refusal for a malformed entry."""
        if not isinstance(found, dict):
            raise invalid(f"not an object: {found!r}")
        known = {field.name for field in fields(cls)}
        words = {name: value for name, value in found.items() if name in known}
        for name, value in words.items():
            if type(value) not in _TYPES[name]:
                raise invalid(f"{name}: {value!r}")
        for name in ("volume_id", "volume"):
            if not words.get(name):
                raise invalid(f"{name} is missing")
        flags = words.get("options", [])
        if not all(isinstance(flag, str) for flag in flags):
            raise invalid(f"options: {flags!r}")
        use = cls(**{**words, "options": mount_options.normal(flags)[0]})
        if not _VOLUME.fullmatch(use.volume):
            raise invalid(f"volume: {use.volume!r} is not a valid GlusterFS volume name")
        _directory(use.directory)
        return use, sorted(found.keys() - known)


def pod_of(attributes: Mapping[str, str]) -> str:
    """Returns `Use.pod` from the attributes that Kubernetes adds; empty if they are missing.

    >>> pod_of({f"csi.storage.k8s.io/pod.{key}": key for key in ("namespace", "name", "uid")})
    'namespace/name/uid'
    """
    found = [attributes.get(f"csi.storage.k8s.io/pod.{key}", "") for key in ("namespace", "name", "uid")]
    return "/".join(found) if all(found) else ""


def read(
    volume_id: str,
    attributes: Mapping[str, str],
    flags: Iterable[str],
    *,
    read_only: bool,
    default_volume: str,
    group: str = "",
) -> Use:
    """Validates a request. Raises Refusal that names the attribute, its value and what is allowed."""
    own = {key: value for key, value in attributes.items() if "/" not in key}  # Kubernetes' keys have a /
    for key in sorted(own.keys() - set(ATTRIBUTES)):
        raise invalid(f"volumeAttributes: {key} is not known; known are {', '.join(ATTRIBUTES)}")
    volume = own.get(VOLUME) or default_volume
    if not _VOLUME.fullmatch(volume):
        raise invalid(f"volumeAttributes: {VOLUME}={volume!r} is not a valid GlusterFS volume name")
    make = own.get(MAKE_DIRECTORY) or "false"
    if make not in ("true", "false"):
        raise invalid(f"volumeAttributes: {MAKE_DIRECTORY}={make!r} must be true or false")
    if group and not _GROUP.fullmatch(group):
        raise invalid(f"volume_mount_group: {group!r} is not a numeric group ID")
    asked = mount_options.split(flags)
    chosen, says_read_only = mount_options.normal(asked)
    return Use(
        volume_id=volume_id,
        volume=volume,
        directory=_directory(own.get(DIRECTORY, "")),
        make_directory=make == "true",
        options=chosen,
        read_only=read_only or says_read_only or claims.READ_ONLY_ATTRIBUTE in attributes,
        no_exec=mount_options.NO_EXEC in asked,
        no_symlinks=mount_options.NO_SYMLINKS in asked,
        read_only_client=claims.READ_ONLY_ATTRIBUTE in attributes and claims.OWNER_ATTRIBUTE in attributes,
        group=int(group) if group else None,
    )


def _directory(text: str) -> str:
    parts = [part for part in text.split("/") if part]
    for part in parts:
        if part in (".", "..") or "\0" in part or len(part.encode()) > _LONGEST_NAME:
            raise invalid(f"volumeAttributes: {DIRECTORY}={text!r} must be plain names with / between them")
    return "/".join(parts)
