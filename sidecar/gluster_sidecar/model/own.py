"""What only a node itself can see."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from datetime import datetime
from enum import StrEnum

from gluster_sidecar.contract import Marked, Stage

from .objects import Blame, Unclean


@dataclass(frozen=True, slots=True)
class Service:
    """What the daemon knows of this node's parts by asking them, beside the bricks that serve."""

    silent: frozenset[str] = frozenset()
    """Paths of bricks whose process lives and does not answer. The daemon ends those that stay so."""
    glusterd_silent: bool = False
    """Its process lives and does not answer. The daemon ends it if it stays so."""
    disk: str = ""
    """Why the disk takes no writes; empty if it does."""
    healer: bool | None = None
    """The heal daemon's process lives; None: not known."""
    healer_stuck: bool = False
    """It has done nothing for half an hour in which an entry waited, be it for a copy that is away."""
    may_end: bool = True
    """It would end a brick on a disk that hangs; not again soon after it has."""
    ended: tuple[str, ...] = ()
    """What the daemon ended last because it did not serve: one sentence each, with the time."""
    exposed: str = ""
    """Why everybody may connect to its ports, though only machines shall; empty if it is not so."""


@dataclass(frozen=True, slots=True)
class Move:
    """The bytes of a running rebalance or removal. Each set counts once."""

    total: int
    """The most that this leader has seen left."""
    left: int
    an_hour: int
    """0 if the rest does not shrink, or if that is not known."""


@dataclass(frozen=True, slots=True)
class Pace:
    """How fast things change, as the leader has seen it: rounded, and for people only."""

    healed: Mapping[int, int] = field(default_factory=dict)
    """By node: how many entries fewer its copy lacks after an hour. None of which they do not get fewer."""
    filled: int = 0
    """Bytes that the volume fills in an hour; 0 if it does not, or that is not known."""
    hours: int = 0
    """For how many hours that was observed."""
    move: Move | None = None


class Standing(StrEnum):
    """How a copy compares with others after a power cut."""

    SURVIVOR = "survivor"
    """It kept its power and is right."""
    CHOSEN = "chosen"
    """It lost power too, and is right."""
    BEHIND = "behind"
    """Another copy, which lost power, is right."""
    UNKNOWN = "unknown"
    """Each may have what the other lacks."""


@dataclass(frozen=True, slots=True)
class Marking:
    """An order to mark a brick's recent changes, so that GlusterFS compares them with other copies."""

    unclean: Unclean
    """The power cut that is the reason."""
    brick: str
    """Whose entries are marked: this node's, as `host:path`."""
    copies: tuple[str, ...]
    """The others, as `host:path`."""
    standing: Standing
    """Of this node's."""


@dataclass(frozen=True, slots=True)
class Own:
    """What only this node can see of itself: its disk, and its daemon's words."""

    problem: str = ""
    """Why the daemon does not start glusterd; empty if it does."""
    lost: frozenset[str] = frozenset()
    """Bricks of the volume on this node whose folders are not on its disk."""
    processes: Mapping[str, str] = field(default_factory=dict)
    """Of each brick that runs and has answered once, by its path: another one for each start."""
    service: Service = Service()
    end_asked: str = ""
    """The process of a brick that the daemon was asked to end and has not yet."""
    blames: Mapping[str, Blame] | None = None
    """As `Member.blames`, of this node's brick as it is now; None while it does not run."""
    asks_to_start: bool = False
    """Its daemon waits for leave to start glusterd, and has said how the machine was stopped."""
    unclean: Unclean | None = None
    """How, if that was by a power cut; None once it has leave."""
    unclean_since: datetime | None = None
    """Since when this sidecar has seen that."""
    encryption: Stage | None = None
    plain: frozenset[str] = frozenset()
    plain_before: frozenset[str] = frozenset()
    """As those of `Member`, as they are now."""
    certificate_ends: datetime | None = None
    """Of this node's; None if it has none."""
    was_cut: bool | None = False
    """Its daemon last started after a power cut. None: the daemon has not said yet."""
    marked: Mapping[str, Marked] = field(default_factory=dict)
    """By `Unclean.life` of each other node how this one's brick has been marked for it."""
    unhealed: tuple[str, ...] = ()
    """As `MemberKey.UNHEALED`, of this node's bricks."""
    unmoved: tuple[str, ...] = ()
    """As `MemberKey.UNMOVED`."""
    oldest_heal: float | None = None
    """Seconds that the oldest entry on its bricks has blamed another brick; None: none, or not known."""
    writable: bool | None = None
    restarted: datetime | None = None
    """When this sidecar last had glusterd restarted."""
    ending: bool = False
    """It asked the daemon for that, and the glusterd of before had not ended when this look began."""
    unwell_since: datetime | None = None
    """Since when every look of this sidecar has found its glusterd `unwell` in the same way; None if the last
    found it well."""
    watch: str = ""
    """Name of the unbroken run of looks as the actor that this is one of; empty if it is none."""
    resting: Mapping[str, datetime] = field(default_factory=dict)
    """Steps (`tries.trial`) that were tried, and when they are to be tried again."""
    clients_late_since: datetime | None = None
    """Since when clients have not been seen to know of new bricks (`spread.late_clients`); None if all do."""
    heals_wait_since: datetime | None = None
    """Since when the entries that wait to be healed have not become fewer; None if none are known."""
    away_seen: Mapping[int, datetime] = field(default_factory=dict)
    """When this sidecar first saw each entry of `Notes.away`, by its own clock."""
    stranded: Mapping[str, tuple[int, tuple[str, ...]]] | None = None
    """By brick folder that does not run: how many of its entries blame another copy, and the first few. None
    until the daemon has reported it."""
    pace: Pace = Pace()
