"""Observes Kubernetes and glusterd once and builds a frozen `Cluster`."""

from __future__ import annotations

import json
import logging
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from datetime import UTC, datetime
from pathlib import Path

from gluster_sidecar.codec import decode
from gluster_sidecar.common.formats.damage import parse_damage
from gluster_sidecar.common.gluster import pending_index, xml
from gluster_sidecar.common.gluster.cli import Gluster
from gluster_sidecar.common.kube import Object, parse
from gluster_sidecar.common.kube.informer import Informer
from gluster_sidecar.common.model import Cluster, Guarded, Own, Pool, Service, Unclean, Volume
from gluster_sidecar.common.model.disk_usage import Usage
from gluster_sidecar.common.model.own import parse_service
from gluster_sidecar.common.system import brick_folders, disk, fingerprints, mount_table
from gluster_sidecar.common.system.run_files import (
    BLAMES_FILE,
    BRICKS_FILE,
    DAMAGE_FILE,
    END_FILE,
    LOCK_WAITS_FILE,
    MARKED_FILE,
    PROBLEM_FILE,
    RESTART_FILE,
    SERVICE_FILE,
    START_FILE,
    UNCLEAN_FILE,
    UNMOVED_FILE,
)
from gluster_sidecar.common.tls import secrets, stage
from gluster_sidecar.contract import (
    ENCRYPTION_FOLDER,
    PLAN_NAME,
    RUN_DIRECTORY,
    STATUS_NAME,
    member_name,
    parse_marked,
    volume_name,
)
from gluster_sidecar.contract.homes import HOMES_NAME
from gluster_sidecar.contract.settings import Identity, Settings
from gluster_sidecar.errors import ActionError, ObservationError
from gluster_sidecar.storage_node.planner.crash_recovery import power_cut_to_report
from gluster_sidecar.storage_node.sidecar import resync

from .blames import Blames
from .cache import Each, Last
from .volume_status import Details

log = logging.getLogger(__name__)


@dataclass(frozen=True, slots=True)
class Seen:
    """The cluster, and the raw objects that reports are compared with before they are written."""

    cluster: Cluster
    documents: Mapping[str, Object]
    """Our ConfigMaps by name."""
    usage: Usage | None = None
    """The usage of this node's disk; None if it cannot be read."""


class _Parsers:
    """Parsers that cache their last results, because few nodes change between two observations."""

    def __init__(self) -> None:
        self.members, self.pods = Each(parse.member), Each(parse.pod)
        self.controllers, self.claims = Each(parse.guarded), Each(parse.guarded)
        self.coordination = Each(resync.coordination)
        self.plan, self.notes = Last(parse.plan), Last(parse.notes)
        self.uuid, self.peers, self.volume = Last(xml.own_uuid), Last(xml.peers), Last(xml.volume)


@dataclass(frozen=True, slots=True)
class Observer:
    settings: Settings
    identity: Identity
    gluster: Gluster
    pods: Callable[[], list[Object]]
    documents: Callable[[], list[Object]]
    run_directory: Path = Path(RUN_DIRECTORY)
    mountinfo: Path = Path("/proc/self/mountinfo")
    controllers: Informer | None = None
    claims: Informer | None = None
    """The nodes' ReplicationControllers and claims. Only the leader reads them, so the watches start when
    this sidecar first leads."""
    kube_nodes: Informer | None = None
    """Its watch starts when a witness first shares a Kubernetes node with its set."""

    volume: Callable[[str], Object | None] = lambda name: None
    """Fetches a PersistentVolume by name, or returns None. It costs a request."""
    blames: Blames = field(default_factory=Blames)
    details: Details = field(init=False)
    _disks: dict[str, Object] = field(default_factory=dict, init=False)
    _read: _Parsers = field(default_factory=_Parsers, init=False)

    def __post_init__(self) -> None:
        object.__setattr__(self, "details", Details(self.gluster))

    def mark(self) -> resync.Mark | None:
        """Fingerprints the state without a gluster command; None if the disk is unreadable. Raises
        ApiError."""
        on_disk = fingerprints.of_disk(self.settings.disk)
        if on_disk is None:
            return None
        led = [mirror for mirror in (self.controllers, self.claims) if mirror and mirror.started]
        guarded = [item for mirror in led for item in mirror.known() or ()]
        metas = [item["metadata"] for item in (*self.pods(), *guarded)]
        objects = sorted((meta["name"], meta["resourceVersion"]) for meta in metas)
        documents = sorted(self.documents(), key=lambda item: str(item["metadata"]["name"]))
        mine = member_name(self.identity.node)
        told_by_daemon = (
            BRICKS_FILE,
            SERVICE_FILE,
            PROBLEM_FILE,
            UNCLEAN_FILE,
            MARKED_FILE,
            UNMOVED_FILE,
            LOCK_WAITS_FILE,
            DAMAGE_FILE,
        )
        certificate_ends = f"{ENCRYPTION_FOLDER}/{secrets.ENDS}"
        notes = [daemon_note(self.run_directory, name) for name in (*told_by_daemon, certificate_ends)]
        told = self._told()
        since = fingerprints.of_file(
            f"{self.run_directory}/glusterd.socket"
        )  # glusterd recreates it at each start
        coordination = self._read.coordination.again()
        own = [coordination(item) for item in documents if item["metadata"]["name"] == mine]
        others = [coordination(item) for item in documents if item["metadata"]["name"] != mine]
        return resync.Mark(
            (on_disk, self.mountinfo.read_text(), since, told and told.blamed, *notes, *own),
            (*objects, *others),
        )

    def own_disk(self) -> tuple[Object | None, Usage | None]:
        """This node's membership object, and how full its disk is. Raises ApiError."""
        name = member_name(self.identity.node)
        mine = (item for item in self.documents() if item["metadata"]["name"] == name)
        return next(mine, None), disk.usage(self.settings.disk)

    def observe(self, holds_lease: bool) -> Seen:
        """Raises ApiError if the Kubernetes state is unknown. An unresponsive glusterd gives `pool=None`."""
        maps = {item["metadata"]["name"]: item for item in self.documents()}
        members, unreadable = parse.members(maps.values(), self._read.members.again())
        try:
            plan = self._read.plan(maps.get(PLAN_NAME))
        except parse.Unreadable as error:
            plan = parse.as_it_is(members)
            unreadable.insert(0, str(error))  # report first what `up` waits for
        notes, wrong = self._read.notes(maps.get(STATUS_NAME))
        homes, misread = parse.homes(maps.get(HOMES_NAME))
        cluster = Cluster(
            at=datetime.now(UTC),  # noqa: TID251
            me=self.identity.node,
            namespace=self.settings.namespace,
            domain=self.settings.cluster_domain,
            pods=tuple(filter(None, self._read.pods.of(self.pods()))),
            members=members,
            plan=plan,
            notes=notes,
            pool=None,
            holds_lease=holds_lease,
            unreadable=(*unreadable, *wrong, *misread),
            homes=homes,
        )
        # Check before querying glusterd: if no restart is pending now, the answers come from the new one.
        ending = self._restart_note().exists()
        # Skip a hung glusterd, which would block each query until its timeout.
        served = self._service()
        cluster = replace(cluster, pool=None if served.glusterd_silent else self._pool())
        usage = disk.usage(self.settings.disk)
        cluster = replace(cluster, own=replace(self._own(cluster, served, usage), ending=ending))
        told = self._told()
        blames = self.blames.of(cluster, told, self.gluster.volfile)
        unhealed = tuple(name for names in told.unhealed.values() for name in names) if told else ()
        oldest = told.oldest if told else None
        own = replace(cluster.own, blames=blames, unhealed=unhealed, oldest_heal=oldest)
        cluster = replace(cluster, own=replace(own, unclean=own.unclean and power_cut_to_report(cluster)))
        if holds_lease:
            controllers = _guarded(self.controllers, self._read.controllers)
            claims = _guarded(self.claims, self._read.claims)
            if claims:
                claims |= {n: self._bound(n, claim) for n, claim in claims.items() if claim.released}
            if cluster.crowded_witnesses and self.kube_nodes:
                nodes = self.kube_nodes.known() or ()
                zones = parse.open_zones(nodes, self.pods())
                cluster = replace(cluster, open_zones=zones, disk_reach=self._disk_reach(cluster, nodes))
            # Last, because all the rest decides which details are needed.
            cluster = self.details.with_details(replace(cluster, controllers=controllers, claims=claims))
        return Seen(cluster, maps, usage)

    def _disk_reach(self, cluster: Cluster, nodes: Sequence[Object]) -> dict[int, frozenset[str]]:
        """The affinity of a PersistentVolume never changes, so it is fetched once for each claim."""
        crowded, reach = {pod.node for pod in cluster.crowded_witnesses}, {}
        for claim in (self.claims.known() if self.claims else None) or ():
            uid, name = claim["metadata"].get("uid", ""), claim.get("spec", {}).get("volumeName")
            if not (name and (found := parse.guarded(claim)) and found[0] in crowded):
                continue
            if volume := self._disks.get(uid) or self.volume(name):
                self._disks[uid], reach[found[0]] = volume, parse.disk_reach(volume, nodes)
        return reach

    def _bound(self, node: int, claim: Guarded) -> Guarded:
        """Returns an unbound claim with `released` set from the phase of its PersistentVolume."""
        volume = self.volume(volume_name(node, self.settings.namespace)) or {}
        return replace(claim, released=(volume.get("status") or {}).get("phase") == "Released")

    def _pool(self) -> Pool | None:
        """Queries this node's glusterd, as every sidecar does. The queries are local and take no pool
        lock."""
        try:
            answer = self.gluster.ask("pool", "list")
            uuid, peers = self._read.uuid(answer), self._read.peers(answer)
            volume = self._read.volume(self.gluster.ask("volume", "info", "all"), self.settings.volume_name)
        except (ActionError, ObservationError) as error:
            log.warning("glusterd: %s", error)
            return None
        return Pool(uuid, peers, volume, self._own_brick_running(volume))

    def _own(self, cluster: Cluster, served: Service, usage: Usage | None) -> Own:
        problem = daemon_note(self.run_directory, PROBLEM_FILE)
        encrypted = self.run_directory / Path(ENCRYPTION_FOLDER).relative_to(RUN_DIRECTORY)
        plain_before, plain = stage.plain(encrypted)
        # A brick can count as lost only if the disk is mounted where it is expected.
        present = problem is None and usage is not None
        stopped, may_start = (daemon_note(self.run_directory, name) for name in (UNCLEAN_FILE, START_FILE))
        asks, unclean = bool(stopped) and may_start is None, _unclean(stopped) if stopped else None
        return Own(
            problem=problem or "",
            lost=_lost(cluster) if present else frozenset(),
            processes=self._processes() or {},
            asks_to_start=asks,
            unclean=unclean,
            encryption=stage.stage_in(encrypted),
            certificate_ends=secrets.ends(encrypted),
            plain=plain_before | plain,
            plain_before=plain_before,
            was_cut=unclean is not None if stopped else None,
            marked=parse_marked(daemon_note(self.run_directory, MARKED_FILE) or ""),
            unmoved=tuple(json.loads(daemon_note(self.run_directory, UNMOVED_FILE) or "[]")),
            lock_waits=tuple(json.loads(daemon_note(self.run_directory, LOCK_WAITS_FILE) or "[]")),
            damage=parse_damage(daemon_note(self.run_directory, DAMAGE_FILE)),
            service=served,
            end_asked=daemon_note(self.run_directory, END_FILE) or "",
            writable=mount_table.writable(self.settings.disk, self.mountinfo.read_text()),
            restarted=self._restarted(),
        )

    def _service(self) -> Service:
        return parse_service(daemon_note(self.run_directory, SERVICE_FILE) or "")

    def _told(self) -> pending_index.BlameReport | None:
        return pending_index.parse_report(daemon_note(self.run_directory, BLAMES_FILE) or "")

    def _restarted(self) -> datetime | None:
        asked = self._restart_note()
        times = [f.stat().st_mtime for f in (asked, asked.with_suffix(".done")) if f.exists()]
        return datetime.fromtimestamp(max(times), UTC) if times else None

    def _restart_note(self) -> Path:
        return self.run_directory / Path(RESTART_FILE).relative_to(RUN_DIRECTORY)

    def _own_brick_running(self, volume: Volume | None) -> bool | None:
        mine = volume.bricks_of(self.settings.host(self.identity.node)) if volume else ()
        running = self._processes()
        if not mine or running is None:
            return None
        return all(brick.path in running for brick in mine)

    def _processes(self) -> dict[str, str] | None:
        """Returns `Own.processes`, or None if the daemon has not reported yet."""
        said = daemon_note(self.run_directory, BRICKS_FILE)
        if said is None:
            return None
        lines = (line.partition(" ") for line in said.splitlines())
        return {path: process for process, _, path in lines if path}


def _unclean(told: str) -> Unclean | None:
    found = json.loads(told)
    return decode(Unclean, found) if found else None


def _lost(cluster: Cluster) -> frozenset[str]:
    """Returns `Own.lost`. Uses the notes in Kubernetes while this node's glusterd does not know the
    volume."""
    mine = f"{cluster.host(cluster.me)}:"
    if cluster.pool and cluster.pool.volume:
        names = frozenset(brick.id for brick in cluster.pool.volume.bricks)
    else:
        names = cluster.notes.in_sync | cluster.notes.balanced
    return frozenset(
        n for n in names if n.startswith(mine) and brick_folders.exists(n.removeprefix(mine)) is False
    )


def daemon_note(run_directory: Path, name: str) -> str | None:
    """Returns the text of one of the `run_files`, or None if it cannot be read."""
    try:
        return (run_directory / Path(name).relative_to(RUN_DIRECTORY)).read_text().strip()
    except OSError:
        return None


def _guarded(
    mirror: Informer | None, read: Each[Object, tuple[int, Guarded] | None]
) -> dict[int, Guarded] | None:
    items = mirror.known() if mirror else None
    return None if items is None else dict(filter(None, read.of(items)))
