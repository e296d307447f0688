"""What the documents hold, key by key. Pure."""

from __future__ import annotations

from enum import StrEnum
from typing import Final


class MemberKey(StrEnum):
    """Data of a member object."""

    NODE = "node"
    """Written by the stack: the node's number."""
    SPARE = "spare"
    """Written by the stack: `true` if the node is a spare, else absent. It stands here as well as in the
    plan, and wins over it, for a node that becomes a spare must not be given a brick meanwhile."""
    JOINED = "joined"
    """`true` while the node holds a started brick of the volume, else what it waits for."""
    STATE = "state"
    """One word of `MemberState`."""
    WHY = "why"
    """What the node waits for, or what is wrong with it, in one sentence."""
    UUID = "uuid"
    """The node's glusterd UUID; given back to it when its disk was lost."""
    OP_VERSION = "opVersion"
    """The operating version of its glusterd, which goes with the UUID: with a UUID and without this, glusterd
    takes its files for those of a release that had none and starts with 1, and one that has a volume lets
    nobody in who brings that ("cannot reduce operating version", seen on 11.1)."""
    BRICK = "brick"
    """`host:path` of its brick."""
    PROCESS = "process"
    """Of the brick that runs: another one for each start of it; empty while it does not run."""
    BLAMES = "blames"
    """What its brick says of the others of its set: `host:path PROCESS clear` or `blamed` a line, where
    PROCESS is the other's as it was known when the brick's marks were read. Not known of who is missing.
    Of a brick that does not run, its last report stands."""
    UNHEALED = "unhealed"
    """A few entries of its brick by path, one a line, that have blamed other bricks for minutes."""
    UNMOVED = "unmoved"
    """A few files that the last rebalance or removal of bricks left on this node, and why, one a line."""
    STRANDED = "stranded"
    """Of a node that was replaced while it was cut off: how many entries of its old brick have writes that no
    other copy has, and the first few, as by `format_left`; empty if none."""
    PLACE = "place"
    """Where on its disk its next brick would be made; empty when not known."""
    EARLIER = "earlier"
    """Folders on its disk, separated by spaces, in which a brick of another volume once ran."""
    HEALS = "heals"
    """Entries that wait to be healed onto or from its brick; empty when not known."""
    CAUGHT_UP = "caughtUp"
    """`StatusKey.WATCH` as it stood when its sidecar last knew that its brick was in sync since its start;
    empty while it is not, or that is not known."""
    UNCLEAN = "unclean"
    """After its machine lost power: `LIFE SINCE LATEST`. These are a word for this start, since when its
    brick may lack changes (seconds of the epoch), and when its latest change was (milliseconds). Empty once
    the copies that are right have marked what it lacks."""
    MARKED = "marked"
    """`LIFE` of each other node for which its own brick needs no mark any more, and a word of `Marked`, one a
    line."""
    KNOWS = "knows"
    """Numbers of the nodes whose addresses are in its hosts file; many of them as ranges, `1-998,1000`."""
    DISK = "disk"
    """Why its disk takes no writes; empty if it does."""
    EXPOSED = "exposed"
    """Why everybody may connect to its ports, though only machines shall; empty if it is not so."""
    ENCRYPTION = "encryption"
    """The `Stage` by which its connections are made and accepted; empty if GlusterFS's options decide."""
    PLAIN = "plain"
    """Addresses with connections to it that are not encrypted, separated by spaces."""
    PLAIN_BEFORE = "plainBefore"
    """Those of them with connections from before encryption was used: a restart of its pod renews them."""
    LOST = "lost"
    """Bricks of the volume on this node, `host:path`, whose folders are not on its disk; empty if none."""
    USED = "usedBytes"
    """Used bytes of its disk; empty when not known."""
    FREE = "freeBytes"
    """Free bytes of its disk; empty when not known."""
    INODES_USED = "usedInodes"
    """Used inodes of its disk; empty when not known."""
    INODES_FREE = "freeInodes"
    """Free inodes of its disk; empty when not known."""
    START_ASKED = "startAsked"
    """Since when it wants to restart its glusterd, if the leader must allow that; empty if it does not. It
    stands until the glusterd that was started answers."""
    START_GRANTED = "startGranted"
    """Written by the actor: the `START_ASKED` that it has given leave to, once."""
    ORDER = "order"
    """Written by the actor: why what the stack asks of the node is not done; empty when it is."""
    LEFT = "left"
    """Of a node that leaves and holds no brick of the volume any more: what a walk through the brick
    folders on its disk found, as by `format_left`; empty while that is not known."""
    LEFT_PLAN = "leftPlan"
    """Which version of the plan it knew then: what was found under another says nothing of today."""
    SEARCH = "search"
    """Written by the actor: the removal, by the id of GlusterFS's task, that has come to its end and moved
    the files off this node's brick; empty while there is none."""
    SEARCHED = "searched"
    """The `SEARCH` after which its brick was searched, and a few files that were still in it, one a line."""
    LEAVES = "leaves"
    """`true` in an object that the sidecars made for a node that leaves: its deletion is to be asked for."""


class Marked(StrEnum):
    """How a brick was marked for another one, which lost power."""

    RIGHT = "right"
    """Where the two differ, it is right."""
    JOINED = "joined"
    """It is not known which is right: GlusterFS joins what they have."""
    BY_OTHERS = "others"
    """Another copy is right."""


class MemberState(StrEnum):
    STARTING = "starting"
    """Its sidecar has not reported yet."""
    WAITING = "waiting"
    """Its glusterd answers; it waits to be invited (the original's serverX)."""
    PEER = "peer"
    """In the pool, without a brick yet."""
    JOINED = "joined"
    """It holds a brick of the volume."""
    DRAINING = "draining"
    """It holds a brick of the volume and leaves."""
    BLOCKED = "blocked"
    """Stopped for a reason that needs a person; `MemberKey.WHY` says which."""


MEMBER_TELEMETRY: Final = frozenset(
    {
        *(MemberKey.WHY, MemberKey.ORDER, MemberKey.UNHEALED, MemberKey.UNMOVED),
        *(MemberKey.USED, MemberKey.FREE, MemberKey.INODES_USED, MemberKey.INODES_FREE),
    }
)
"""What people read of a member object, and rules at their leisure: a change of it wakes no sidecar."""


class PlanKey(StrEnum):
    """Data of the plan object."""

    NODES = "nodes"
    """Written by the stack: the wanted nodes, as by `format_nodes`."""
    SPARES = "spares"
    """Written by the stack: nodes that wait to take the place of one that stays away."""
    TEMPLATE = "template"
    """Written by the stack: `template_mark` that every node's pod shall have; empty for any. It is what
    `settled` waits for. Which pods are replaced, their controllers say (`TEMPLATE_ANNOTATION`)."""
    OPTIONS = "options"
    """Written by the stack: volume options as a JSON object of texts; they win over our own."""
    ENCRYPTION = "encryption"
    """Written by the stack: `tls` if connections shall be encrypted, else absent."""
    GRACE = "graceSeconds"
    """Written by the stack: seconds that a node may stay away before a spare takes its place."""


DECLARED: Final = tuple(PlanKey)
"""What the stack writes into the plan; nobody else writes there."""


class SettledKey(StrEnum):
    """Data of the settled object. It is apart from the plan, so that an interrupted wait leaves the plan in
    Pulumi's state as it is in the API: Pulumi's provider forgets an update whose wait was cancelled."""

    PLAN = "plan"
    """Written by the stack: `settled_mark` of the plan that `up` waits for. The leader empties it while
    that plan does not hold and puts it back when it does: a preview after a refresh then shows the
    difference, and the next `up` waits again."""
    SETTLED = "settled"
    """Written by the actor: `settled_mark` of the plan once all of it holds, else what is missing; `up`
    waits for this field and shows what it holds."""


class StatusKey(StrEnum):
    """Data of the status object, all written by the actor."""

    ACTOR = "actor"
    """The leading node's number."""
    VOLUME = "volume"
    """The volume's name, whether it is started, and its replica sets."""
    SHAPE = "shape"
    """The volume for programs, as by `report.shape`; empty while there is none, or it is not known."""
    BRICKS = "bricks"
    """`SET host:path online` a line, or `offline` or `unknown`; sets are counted from 1. From line 17 on,
    domain and path are left out where the line above has the same."""
    DOING = "doing"
    """The rule that spoke last and what it said."""
    BALANCED = "balanced"
    """The bricks over which the data was last spread; growth is unfinished while it lags behind."""
    REBALANCE_BRICKS = "rebalanceBricks"
    """A rebalance that was asked for: over which bricks."""
    REBALANCE_AFTER = "rebalanceAfter"
    """The id of the rebalance that was seen before it."""
    WHOLE = "whole"
    """Bricks whose set was seen with nothing to heal and that have been up at every look since: only
    they are known to have every write. What is not noted is not known (law 4). Many bricks are one word,
    `gluster-[1-998,1000].DOMAIN:PATH`; so also in `balanced` and `rebalanceBricks`."""
    UNPROVEN = "unproven"
    """Bricks that were to be put in the place of others; here from before the command until it is known to
    have succeeded. One that failed halfway leaves an empty brick in the volume that nobody knows to be so:
    its set looks whole, and clients miss files (seen on 11.1)."""
    REPLACED = "replaced"
    """Bricks whose place in the volume another has taken: what is left on their disks is needed only until
    the copies in the volume are in sync."""
    OPTIONS = "options"
    """Keys of the volume options that were set for the stack: what it asks for no more is reset."""
    ENCRYPTION = "encryption"
    """The `Stage` that all nodes and clients take next, or have; empty if GlusterFS's options decide."""
    WATCH = "watch"
    """Name of the actor's unbroken run of looks. What is noted as whole was seen by those who acted before,
    too; in between a brick may have been away and back, so each node must have answered this name by
    `MemberKey.CAUGHT_UP` before its brick is relied on."""
    AWAY = "away"
    """Nodes that stay away and since when, `3=2026-01-01T00:00:00+00:00` one a line."""
    PEERS = "peers"
    """Nodes in the pool as the actor's glusterd knows it: a node among them whose own glusterd is blank
    has lost its disk."""
    TROUBLE = "trouble"
    """What needs an operator, one a line; empty if nothing does."""
    SPLIT_BRAIN = "splitBrain"
    """Entries of which no copy is known to be right; empty when not known."""
    PACE = "pace"
    """How fast copies catch up and the volume fills, as by `pace.text`; empty when not known."""
    TOLD = "told"
    """What the claims of the volume were told last by Events: `well`, `degraded`, `full`, `read-only` or
    `unavailable`."""


STATUS_TELEMETRY: Final = frozenset(
    {
        *(StatusKey.ACTOR, StatusKey.VOLUME, StatusKey.SHAPE, StatusKey.BRICKS, StatusKey.DOING),
        *(StatusKey.TROUBLE, StatusKey.SPLIT_BRAIN, StatusKey.PACE, StatusKey.TOLD),
    }
)
"""The same of the status object."""


class ObservedKey(StrEnum):
    """Data of the object with the last observations, all written by the leader."""

    OBSERVATIONS = "observations"
    """Binary: as by `observed.pack`."""
    SETTINGS = "settings"
    """The `Settings` that the decisions were made with, as by `codec.encode`."""
