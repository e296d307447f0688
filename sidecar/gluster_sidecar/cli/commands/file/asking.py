"""Asks the controller through an annotation of the team's own PVC. Functions raise Unavailable."""

from __future__ import annotations

import json
import secrets
import time
from contextlib import suppress
from typing import Final

from gluster_sidecar.common.kube import Object
from gluster_sidecar.common.kube.access import Source, Unavailable
from gluster_sidecar.contract import DOMAIN, USAGE_ANNOTATION
from gluster_sidecar.contract.file_versions import POD_CONDITION, PREFIX, Answer, Question
from gluster_sidecar.operations.jobs.runner import PAUSE_SECONDS
from gluster_sidecar.operations.lookup import claims_path, find

ANSWER_SECONDS: Final = 120.0


def bound_claim(source: Source, name: str) -> Object:
    if (claim := find(source, claims_path(source.namespace), name)) is None:
        raise Unavailable(f"namespace {source.namespace} has no PVC {name!r}; -n names the PVC's namespace")
    annotations = claim["metadata"].get("annotations") or {}
    is_ours = annotations.get("volume.kubernetes.io/storage-provisioner", "").endswith(f".{DOMAIN}")
    if claim["status"].get("phase") != "Bound" or not (is_ours or USAGE_ANNOTATION in annotations):
        raise Unavailable(f"PVC {name} is not bound to a volume that the storage has provisioned")
    return claim


def ask(source: Source, claim: Object, question: Question) -> Answer:
    name, key = claim["metadata"]["name"], PREFIX + secrets.token_hex(4)

    def annotate(text: str | None) -> None:
        source.merge(name, {"metadata": {"annotations": {key: text}}}, "persistentvolumeclaims")

    annotate(question.text())
    try:
        answer = _awaited(source, name, key)
    finally:
        with suppress(Unavailable):  # then the controller removes it
            annotate(None)
    if answer.refusal:
        raise Unavailable(answer.refusal)
    return answer


def offered_pod(source: Source, name: str) -> Object:
    """Returns the image and the Kubernetes nodes for a restore. The controller names them when it answers."""
    for condition in bound_claim(source, name)["status"].get("conditions", ()):
        if condition["type"] == POD_CONDITION:
            return dict(json.loads(condition["message"]))
    raise Unavailable(f"the answer on PVC {name} is not from the storage's controller: repeat the command")


def _awaited(source: Source, name: str, key: str) -> Answer:
    end = time.monotonic() + ANSWER_SECONDS
    while time.monotonic() < end:
        metadata = source.get(f"{claims_path(source.namespace)}/{name}", {})["metadata"]
        if (question := Question.parse((metadata.get("annotations") or {}).get(key, ""))) is None:
            raise Unavailable(f"something has removed the annotation {key} of PVC {name}: repeat the command")
        if question.answer:
            return question.answer
        time.sleep(PAUSE_SECONDS)
    raise Unavailable(
        f"the storage's controller has not answered within {ANSWER_SECONDS:g} s: ask the storage's operator"
    )
