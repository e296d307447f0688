"""What an owner PVC and the PVCs that borrow its files agree on (docs/how-to/share.md). Pure."""

from __future__ import annotations

import re
from collections.abc import Mapping
from typing import Final

from gluster_sidecar.contract.objects import BORROW_ANNOTATION, READERS_ANNOTATION, WRITERS_ANNOTATION
from gluster_sidecar.contract.refusal import Code, Refusal

EVERYBODY: Final = "*"
_NAMESPACE: Final = "[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?"
_NAME: Final = "[a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?"
_LONGEST_QUOTE: Final = 80


def refusal(message: str) -> Refusal:
    """Kubernetes repeats a call with this code every few seconds, so the PVC binds once all is right."""
    return Refusal(Code.FAILED_PRECONDITION, message)


def namespaces(key: str, text: str) -> frozenset[str]:
    """Reads a list with commas, semicolons, spaces or lines, also as JSON or YAML. Raises Refusal.

    >>> sorted(namespaces("key", '["Web", ns/shop]; - ci,'))
    ['ci', 'shop', 'web']
    """
    words = [word for word in re.split(r"""[][\s,;"']+""", text.lower()) if word not in ("", "-")]
    names = frozenset(re.sub("^(ns|namespaces?)/", "", word) for word in words)
    for name in sorted(names - {EVERYBODY}):
        if not re.fullmatch(_NAMESPACE, name):
            raise refusal(
                f"the owner's annotation {key} has {name[:_LONGEST_QUOTE]!r}, which is no namespace: list"
                f" whole names with commas between them, or {EVERYBODY} for all"
            )
    return names


def admits(annotations: Mapping[str, str], namespace: str, *, to_write: bool) -> bool:
    """Whether an owner with these annotations consents. Raises Refusal for a list that it cannot read."""
    keys = (WRITERS_ANNOTATION,) if to_write else (READERS_ANNOTATION, WRITERS_ANNOTATION)
    return any({namespace, EVERYBODY} & namespaces(key, annotations.get(key, "")) for key in keys)


def withdrawal(owner: str, annotations: Mapping[str, str], namespace: str, *, to_write: bool) -> str:
    """Says why a borrower in `namespace` may no longer use the files; empty if it may."""
    try:
        if admits(annotations, namespace, to_write=to_write):
            return ""
    except Refusal as unreadable:
        return f"PVC {owner} is not shared while {unreadable}"
    key = WRITERS_ANNOTATION if to_write else READERS_ANNOTATION
    return f"PVC {owner} has withdrawn the share: its annotation {key} does not list namespace {namespace}"


def named_owner(annotations: Mapping[str, str], namespace: str) -> str:
    """Returns `NAMESPACE/NAME` of the PVC that one in `namespace` asks to borrow; empty if it asks for none.
    Raises Refusal.

    >>> [named_owner({BORROW_ANNOTATION: text}, "web") for text in (" Shop/pvc/Files ", "files", "")]
    ['shop/files', 'web/files', '']
    """
    if not (text := annotations.get(BORROW_ANNOTATION, "").strip()):
        return ""
    kind = "((pvc|persistentvolumeclaims?)/)?"
    if not (match := re.fullmatch(f"((?P<space>{_NAMESPACE})/)?{kind}(?P<name>{_NAME})", text.lower())):
        raise refusal(f"{BORROW_ANNOTATION}={text[:_LONGEST_QUOTE]!r} must be the owner's NAMESPACE/NAME")
    return f"{match['space'] or namespace}/{match['name']}"


def change_through_owner(borrower: str, owner: str, owner_id: str) -> str:
    """Says why a command does not change files through a borrower. `owner` is empty if it is deleted."""
    if owner:
        return f"{borrower} only borrows the files of {owner}: name that PVC instead"
    return (
        f"{borrower} only borrows the files of a deleted PVC: bring that back with `kubectl gluster claims"
        f" restore {owner_id} --as NAMESPACE/NAME`, and name it instead"
    )
