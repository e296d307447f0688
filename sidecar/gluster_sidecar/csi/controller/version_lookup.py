"""Answers the questions of `kubectl gluster file`, from the snapshots of the PVC's own namespace."""

from __future__ import annotations

import json
import logging
import os
from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass
from datetime import datetime, timedelta
from itertools import groupby
from typing import Final

from gluster_sidecar.claims.store import tree
from gluster_sidecar.claims.store.catalog import Store
from gluster_sidecar.claims.store.records import Record
from gluster_sidecar.common.kube.client import Api
from gluster_sidecar.contract.claims import CONTAINER, DATA, State
from gluster_sidecar.contract.file_versions import (
    MOST_VERSIONS,
    POD_CONDITION,
    Answer,
    Question,
    Version,
    names_in,
)
from gluster_sidecar.contract.refusal import Code, Refusal
from gluster_sidecar.errors import ApiError

from .cluster import User
from .wishes import Wishes

log = logging.getLogger(__name__)

ROUND_SECONDS: Final = 0.5
KEPT: Final = timedelta(minutes=5)
"""How long an answer stays if its command does not remove it."""


@dataclass(frozen=True, slots=True)
class VersionLookup:
    api: Api
    namespace: str
    pod: str
    """This controller's."""
    store: Store
    storage_class: str
    clock: Callable[[], datetime]

    def round(self, claims: Mapping[str, Wishes], contents: Mapping[str, User]) -> None:
        """Answers one question of each PVC. Both mappings are keyed by handle. Raises ApiError."""
        for volume, claim in claims.items():
            for key, text in claim.questions:
                question = Question.parse(text)
                if question and not question.answer:
                    answer = self._answer(question, claim, volume, contents)
                    self._write(claim, key, Question(answer=answer).text(), self._pod())
                    break
                if not (question and question.answer and abs(self.clock() - question.answer.at) < KEPT):
                    self._write(claim, key, None)
                    break

    def _answer(self, question: Question, claim: Wishes, volume: str, contents: Mapping[str, User]) -> Answer:
        try:
            names, snapshots = (
                names_in(question.path),
                dict(self._snapshots(question, claim, volume, contents)),
            )
            if question.snapshot and not snapshots:
                lack = (
                    f"namespace {claim.namespace} has no snapshot {question.snapshot[:253]!r} that is ready"
                )
                raise Refusal(Code.NOT_FOUND, f"{lack}: see `kubectl get volumesnapshots`")
            versions = [*self._versions(snapshots, names)]
        except Refusal as refusal:
            return Answer(self.clock(), str(refusal))
        except UnicodeError:
            return Answer(self.clock(), "the path has a character that no name can have")
        except OSError as error:
            return Answer(self.clock(), f"the snapshots cannot be read: {error.strerror}")
        # Only the PVC's own class has its mount options. Another might retain the PersistentVolume.
        has_options = any(record.id == volume and record.options for record in self.store.all())
        return Answer(
            self.clock(),
            versions=(*versions[:MOST_VERSIONS],),
            omitted=len(versions[MOST_VERSIONS:]),
            searched=len(snapshots),
            storage_namespace=self.namespace,
            storage_class=claim.storage_class if has_options else self.storage_class,
        )

    def _snapshots(
        self, question: Question, claim: Wishes, volume: str, contents: Mapping[str, User]
    ) -> Iterator[tuple[str, Record]]:
        """Yields them with their names, the newest first. A PVC from the trash may have left some in another
        namespace."""
        ready = (one for one in self.store.all() if one.state is State.READY and one.id in contents)
        for record in sorted(ready, key=lambda record: record.created, reverse=True):
            namespace, _, name = contents[record.id].title.partition("/")
            is_wanted = name == question.snapshot if question.snapshot else record.source == volume
            if record.is_snapshot and not record.is_for_backup and namespace == claim.namespace and is_wanted:
                yield name, record

    def _versions(self, snapshots: Mapping[str, Record], names: tree.Names) -> Iterator[Version]:
        found = ((name, record, self._look(record, names)) for name, record in snapshots.items())
        for _, alike in groupby(found, lambda each: _identity(each[0], each[2])):
            (name, record, file), *others = alike
            if file:
                attributes = file.st_mode, file.st_uid, file.st_gid, file.st_size, int(file.st_mtime)
                yield Version(name, record.created, record.size, *attributes, 1 + len(others))

    def _look(self, snapshot: Record, names: tree.Names) -> os.stat_result | None:
        """Follows no link, because its target would be a path of this container."""
        with tree.unless_gone(), tree.opened(self.store.folder(snapshot.id) / DATA, names[:-1]) as folder:
            return os.stat(names[-1] if names else ".", dir_fd=folder, follow_symlinks=False)
        return None

    def _pod(self) -> str:
        query = {"fieldSelector": f"metadata.name={self.pod}"}
        for pod in self.api.get(f"/api/v1/namespaces/{self.namespace}/pods", query)["items"]:
            spec = pod["spec"]
            (own,) = (container for container in spec["containers"] if container["name"] == CONTAINER)
            shared = {key: spec.get(key) for key in ("imagePullSecrets", "nodeSelector")}
            affinity = {"nodeAffinity": (spec.get("affinity") or {}).get("nodeAffinity")}
            container = {key: own[key] for key in ("image", "imagePullPolicy")}
            return json.dumps({**shared, "affinity": affinity, "containers": [container]})
        raise ApiError(f"pod {self.pod} is gone")

    def _write(self, claim: Wishes, key: str, text: str | None, pod: str = "") -> None:
        path = f"/api/v1/namespaces/{claim.namespace}/persistentvolumeclaims/{claim.name}"
        try:
            if pod:
                condition = {"type": POD_CONDITION, "status": "True", "message": pod}
                self.api.merge(f"{path}/status", {"status": {"conditions": [condition]}}, is_strategic=True)
            self.api.merge(path, {"metadata": {"uid": claim.uid, "annotations": {key: text}}})
        except ApiError as error:
            if not error.status:
                raise
            log.info("the versions are not written onto PVC %s: %s", claim.title, error)


def _identity(snapshot: str, file: os.stat_result | None) -> object:
    """Snapshots share the inode of an unchanged file. Equal attributes would not prove equal contents."""
    return file.st_ino if file else snapshot
