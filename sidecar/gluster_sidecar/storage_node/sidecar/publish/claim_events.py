"""Announces the state of each replica set with an Event on the claims that have files there.

Pods get their Events from the holders of their mounts, which know them (`csi.holder.pod_events`).
"""

from __future__ import annotations

import json
import logging
from collections.abc import Iterable, Sequence
from contextlib import suppress
from dataclasses import dataclass
from typing import Final

from gluster_sidecar.codec import decode
from gluster_sidecar.common.formats.data_state import (
    WORDS,
    DataState,
    parse_states,
    state_of_claim,
    states_text,
    worst,
)
from gluster_sidecar.common.kube.client import Api, find
from gluster_sidecar.common.kube.event_recorder import Event, EventRecorder
from gluster_sidecar.common.kube.informer import PAGE
from gluster_sidecar.common.kube.paging import list_pages
from gluster_sidecar.common.kube.parse.claims import Claim, claims, with_homes
from gluster_sidecar.contract import (
    CLAIMS_NAME,
    CLIENT,
    DATA_ANNOTATION,
    HOME_STATES_ANNOTATION,
    STATUS_NAME,
    StatusKey,
    endpoint_slice_name,
)
from gluster_sidecar.contract.claims import REPORT_KEY, Report, folder_id
from gluster_sidecar.contract.settings import Settings
from gluster_sidecar.errors import MALFORMED_OBJECT_ERRORS, ApiError
from gluster_sidecar.storage_node.report.data import set_states
from gluster_sidecar.storage_node.sidecar.observe.observer import Seen

log = logging.getLogger(__name__)

LASTS_SECONDS: Final = 30.0
"""How long a state must last before it is announced."""
FEW_NODES: Final = 50
"""Pods get Events only if at most this many Kubernetes nodes can mount the volume."""


@dataclass(slots=True)
class Users:
    """Announces a state, and records it in the status object once the API has accepted the Events. So the
    next leader neither repeats it nor misses a claim."""

    api: Api
    settings: Settings
    outbox: EventRecorder
    all_told: bool = True
    """Whether nothing remains to be announced or recorded."""
    _states: Sequence[DataState] = ()
    _since: float = 0.0
    _told: Sequence[DataState] = (DataState.WELL,)
    _noted: str | None = None

    def announce(self, seen: Seen, now: float) -> None:
        """The leader calls this for each observation. API errors are logged and do not stop the cycle."""
        if (status := seen.documents.get(STATUS_NAME)) is None:
            return
        noted = (status.get("data") or {}).get(StatusKey.TOLD) or DataState.WELL
        if noted != self._noted:  # changed by this leader or an earlier one
            self._noted, self._told = noted, parse_states(noted)
        states = self._known(set_states(seen.cluster))
        if states != self._states:
            self._states, self._since = states, now
        try:
            if states != self._told and now - self._since >= LASTS_SECONDS:
                self._tell(states)
            if self.outbox.is_empty and states_text(self._told) != noted:
                self._note()
        except ApiError as error:
            if error.status == 403:
                self._told = states  # a retry would be refused too, and keep the leader from idling
            log.warning("cannot record the state %s as Events on the PVCs: %s", states_text(states), error)
        self.all_told = states == self._told and states_text(states) == noted

    def _known(self, states: Sequence[DataState | None]) -> Sequence[DataState]:
        """A replica set whose state is not known keeps the one that was announced."""
        if not any(states):
            return self._told
        known = [state or state_of_claim(number, self._told) for number, state in enumerate(states, start=1)]
        return parse_states(states_text(known))

    def _tell(self, states: Sequence[DataState]) -> None:
        known = with_homes(self.claims(), self._report())
        self._tell_holders(states, known)
        for claim in known:
            if (state := state_of_claim(claim.home, states)) != state_of_claim(claim.home, self._told):
                about = ("PersistentVolumeClaim", claim.namespace, claim.name, claim.uid)
                self.outbox.put(Event(*about, *WORDS[state], warning=state is not DataState.WELL))
        log.info("recording the replica sets' state as Events on their PVCs: %s", states_text(states))
        self._told = states

    def _report(self) -> Report | None:
        """Without the controller's report, all claims count as spread."""
        item = find(self.api, f"/api/v1/namespaces/{self.settings.namespace}/configmaps/{CLAIMS_NAME}")
        with suppress(*MALFORMED_OBJECT_ERRORS):
            return decode(Report, json.loads((item or {})["data"][REPORT_KEY]))
        return None

    def claims(self) -> list[Claim]:
        pages = list_pages(self.api.get, "/api/v1/persistentvolumes", PAGE)
        return [claim for page in pages for claim in claims(page["items"], self.settings.namespace)]

    def _tell_holders(self, states: Sequence[DataState], known: Iterable[Claim]) -> None:
        core = f"/api/v1/namespaces/{self.settings.namespace}"
        query = {
            "labelSelector": f"name={CLIENT}",
            "fieldSelector": "status.phase=Running",
            "limit": str(FEW_NODES + 1),
        }
        few = len(self.api.get(f"{core}/pods", query)["items"]) <= FEW_NODES
        path = f"/apis/discovery.k8s.io/v1/namespaces/{self.settings.namespace}/endpointslices"
        by_id = {folder_id(claim.folder): state_of_claim(claim.home, states) for claim in known}
        spared = " ".join(
            f"{identity}={state}" for identity, state in by_id.items() if state != worst(states)
        )
        annotations = {DATA_ANNOTATION: worst(states).value, HOME_STATES_ANNOTATION: spared or None}
        change = {"metadata": {"annotations": annotations if few else dict.fromkeys(annotations)}}
        self.api.merge(f"{path}/{endpoint_slice_name(self.settings.cluster_name)}", change)

    def _note(self) -> None:
        path = f"/api/v1/namespaces/{self.settings.namespace}/configmaps/{STATUS_NAME}"
        self.api.merge(path, {"data": {StatusKey.TOLD: states_text(self._told)}})
