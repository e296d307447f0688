"""The data keys of our ConfigMaps. Pure."""

from __future__ import annotations

from enum import StrEnum
from typing import Final


class MemberKey(StrEnum):
    """Data of a member object."""

    NODE = "node"
    """Written by the stack: the node's number."""
    SPARE = "spare"
    """Written by the stack: in earlier releases, `true` for a spare. `SPARE_ANNOTATION` overrides it."""
    JOINED = "joined"
    """`true` while the node holds a started brick of the volume, else what it waits for."""
    STATE = "state"
    """One of `MemberState`."""
    WHY = "why"
    """What the node waits for, or what is wrong with it, in one sentence."""
    UUID = "uuid"
    """The UUID of the node's glusterd. The node gets it back after losing its disk."""
    OP_VERSION = "opVersion"
    """The operating version of the node's glusterd, restored together with the UUID. With the UUID alone,
    glusterd assumes that its files predate operating versions and starts with version 1. A peer that has a
    volume then refuses it ("cannot reduce operating version", GlusterFS 11.1)."""
    MAX_OP_VERSION = "maxOpVersion"
    """The operating version of the major release of GlusterFS in the node's image; empty if unknown."""
    BRICK = "brick"
    """The node's brick, as `host:path`."""
    PROCESS = "process"
    """Identifies the running brick process and changes with each start. Empty while the brick is down."""
    BLAMES = "blames"
    """Whether the node's brick blames the other bricks of its set. Each line is `host:path PROCESS` followed
    by `clear` or `blamed`. PROCESS is the other brick's process as known when the marks were read. The state
    of an unlisted brick is unknown. While the node's brick is down, its last report stays."""
    UNHEALED = "unhealed"
    """The paths of a few entries on the node's brick that have blamed other bricks for minutes, one per
    line."""
    UNMOVED = "unmoved"
    """A few files that the last rebalance or brick removal left on this node, and why, one per line."""
    LOCK_WAITS = "lockWaits"
    """A few requests that have been waiting for a minute for an internal lock of the node's brick, one per
    line: the path, the Kubernetes node that waits, and the one that holds the lock."""
    DAMAGE = "damage"
    """JSON about the files on the node's brick that fail their checksums: how many do (`files`), how many
    of them have no verified copy (`stuck`, with a few `paths`), how many were repaired (`repaired`,
    `repaired_paths`), and when the last whole verification began (`verified`). While the brick is down, its
    last report stays."""
    PLACE = "place"
    """The path on the node's disk for its next brick; empty if unknown."""
    EARLIER = "earlier"
    """Folders on the node's disk in which an earlier brick ran, separated by spaces."""
    HEALS = "heals"
    """The number of entries on the node's brick that another brick of its set lacks; empty if unknown."""
    FILES = "files"
    """The estimated number of files and folders on the node's brick, while a copy of its set catches up.
    Empty at other times, and if unknown."""
    CAUGHT_UP = "caughtUp"
    """The value of `StatusKey.WATCH` when the sidecar last confirmed that its brick had come in sync since
    the brick started. Empty while the brick is not known to be in sync."""
    UNCLEAN = "unclean"
    """`LIFE SINCE LATEST`, set after its Kubernetes node lost power. LIFE identifies this start. The brick
    may lack changes made after SINCE (seconds since the epoch). LATEST is the time of its latest change
    (milliseconds, by the volume's clock). Empty once the other copies have answered, or the brick is in sync.
    The bricks that its disk blames follow the three words."""
    MARKED = "marked"
    """The power cuts of other nodes for which this node's brick needs no further marking. Each line has the
    other node's `LIFE` and one of `Marked`."""
    KNOWS = "knows"
    """The nodes whose address and UUID this node has, by number. A long list uses ranges: `1-998,1000`."""
    CONNECTED = "connected"
    """The nodes without a brick that its glusterd accepts for one, as ranges: its peers, and itself."""
    DISK = "disk"
    """Why the node's disk accepts no writes; empty if it accepts them."""
    EXPOSED = "exposed"
    """Why the ports are open to everyone instead of only to Kubernetes nodes; empty if they are not."""
    ENCRYPTION = "encryption"
    """The stage in which the node opens and accepts connections, one of `Stage`. Empty if the options of
    GlusterFS decide."""
    PLAIN = "plain"
    """Addresses that have unencrypted connections to the node, separated by spaces."""
    PLAIN_BEFORE = "plainBefore"
    """The addresses in `plain` whose connections were opened before encryption was in use. A restart of the
    node's pod reopens these connections."""
    LOST = "lost"
    """Bricks of the volume on this node, `host:path`, whose folders are not on its disk; empty if none."""
    USED = "usedBytes"
    """Used bytes on the node's disk; empty if unknown."""
    FREE = "freeBytes"
    """Free bytes on the node's disk; empty if unknown."""
    INODES_USED = "usedInodes"
    """Used inodes on the node's disk; empty if unknown."""
    INODES_FREE = "freeInodes"
    """Free inodes on the node's disk; empty if unknown."""
    SHARED_DISK = "sharedDisk"
    """`true` if the kubelet keeps its files or images on the node's disk, else `false`; empty if unknown."""
    START_ASKED = "startAsked"
    """A request for the leader's permission to restart glusterd, as the time when the need arose. It stays
    until the restarted glusterd answers. Empty if there is no request."""
    START_GRANTED = "startGranted"
    """Written by the leader: the `START_ASKED` request that it granted. It permits one restart."""
    ORDER = "order"
    """Written by the leader: why the stack's request for this node is still pending; else empty."""
    LEFT = "left"
    """For a leaving node that no longer holds a brick of the volume: the files that a scan found in the brick
    folders on its disk (see `format_left`). Empty while unknown."""
    LEFT_PLAN = "leftPlan"
    """The plan's version at the time of the scan in `left`. The result is valid only for that version."""
    SEARCH = "search"
    """Written by the leader: the GlusterFS task id of a completed removal that moved the files off this
    node's brick. It asks the node to search the brick for remaining files. Empty if there is no such
    removal."""
    SEARCHED = "searched"
    """The `SEARCH` that the node has completed, then a few files still in its brick, one per line."""
    LEAVES = "leaves"
    """`true` if the sidecars created this object for a leaving node. The leader requests its deletion."""


class Marked(StrEnum):
    """A node's answer to the power cut of another node of its set."""

    RIGHT = "right"
    """This brick wins where the two differ."""
    CONTENTS = "contents"
    """This brick wins for the contents of files, and the other brick for names."""
    BEHIND = "behind"
    """The other brick wins."""
    DONE = "others"
    """The other node needs no ranking: both lost power, one has left the set, or this is an arbiter."""


class MemberState(StrEnum):
    STARTING = "starting"
    """The node's sidecar has not reported yet."""
    WAITING = "waiting"
    """The node's glusterd answers and waits to be invited into the pool."""
    PEER = "peer"
    """The node is in the pool and has no brick yet."""
    JOINED = "joined"
    """The node holds a brick of the volume."""
    DRAINING = "draining"
    """The node is leaving and still holds a brick of the volume."""
    BLOCKED = "blocked"
    """The node has stopped and needs an operator. `MemberKey.WHY` gives the reason."""


MEMBER_TELEMETRY: Final = frozenset(
    {
        *(MemberKey.WHY, MemberKey.ORDER, MemberKey.UNHEALED, MemberKey.UNMOVED),
        *(MemberKey.USED, MemberKey.FREE, MemberKey.INODES_USED, MemberKey.INODES_FREE),
        *(MemberKey.SHARED_DISK, MemberKey.FILES),
    }
)
"""Member keys whose changes wake no sidecar. People read them, and no rule needs them promptly."""


class PlanKey(StrEnum):
    """Data of the plan object."""

    NODES = "nodes"
    """Written by the stack: the desired nodes (see `format_nodes`)."""
    SPARES = "spares"
    """Written by the stack: nodes that stand by to replace a node that stays unreachable."""
    WITNESSES = "witnesses"
    """Written by the stack: a witness for each pair of `nodes` if `replication` is 2, else absent."""
    TEMPLATE = "template"
    """Written by the stack: the `template_mark` that every node's pod must have; empty for any. `settled`
    waits for it. The ReplicationControllers' `TEMPLATE_ANNOTATION` decides which pods are replaced."""
    OPTIONS = "options"
    """Written by the stack: volume options as a JSON object of strings. They override our defaults."""
    ENCRYPTION = "encryption"
    """Written by the stack: `tls` if connections must be encrypted, else absent."""
    HOLD_OP_VERSION = "holdOpVersion"
    """Written by the stack: `true` if the leader must not raise the operating version, else absent."""
    GRACE = "graceSeconds"
    """Written by the stack: how many seconds a node may be unreachable before a spare replaces it."""
    THIRD_COPY = "thirdCopy"
    """Written by the stack: `full` or `arbiter` if `replication` was raised from 2 to 3, else empty."""
    ZONES = "zones"
    """Written by the stack with `thirdCopy`: the zones that the nodes get in turn, separated by commas."""


DECLARED: Final = tuple(PlanKey)
"""What the stack writes into the plan; nobody else writes there."""


class SettledKey(StrEnum):
    """Data of the settled object. Pulumi's provider forgets an update whose wait was cancelled. This object
    is therefore separate from the plan: after an interrupted wait, the plan in Pulumi's state still matches
    the API."""

    PLAN = "plan"
    """Written by the stack: the `settled_mark` of the plan that `up` waits for. The leader empties it while
    the cluster does not match the plan, and restores it afterwards. A preview after a refresh then shows the
    difference, and the next `up` waits again."""
    SETTLED = "settled"
    """Written by the leader: the plan's `settled_mark` once the cluster matches the plan, else what is
    missing. `up` waits for this field and shows its value."""


class StatusKey(StrEnum):
    """Data of the status object, all written by the leader."""

    LEADER = "actor"
    """The leading node's number."""
    VOLUME = "volume"
    """The volume's name, whether it is started, and its replica sets."""
    SHAPE = "shape"
    """A machine-readable description of the volume (see `report.shape`); empty if absent or unknown."""
    BRICKS = "bricks"
    """One line per brick: `SET host:path` followed by `online`, `offline` or `unknown`. Sets are numbered
    from 1. From line 17 on, domain and path are omitted if they match the line above."""
    DOING = "doing"
    """The rule that made the last decision, and what the leader waits for."""
    BALANCED = "balanced"
    """The bricks over which the data was last spread. Growth is unfinished until it lists all bricks."""
    REBALANCE_BRICKS = "rebalanceBricks"
    """The bricks for which the leader last requested a rebalance."""
    REBALANCE_AFTER = "rebalanceAfter"
    """The id of the last rebalance seen before that request."""
    IN_SYNC = "whole"
    """Bricks that are known to have every write: their set was seen with nothing to heal, and they were up in
    every observation since. The state of an unlisted brick is unknown (invariant `unknown-is-not-healthy`). A
    long list is shortened to `gluster-[1-998,1000].DOMAIN:PATH`, as in `balanced` and `rebalanceBricks`."""
    UNPROVEN = "unproven"
    """Replacement bricks, listed from before the `replace-brick` command until it is known to have succeeded.
    A command that fails halfway leaves an empty brick in the volume that nothing marks as empty. Its set then
    appears to be in sync, and clients miss files (GlusterFS 11.1)."""
    REPLACED = "replaced"
    """Bricks that were replaced. The data left on their disks is needed only until the copies in the volume
    are in sync."""
    OPTIONS = "options"
    """The keys of the volume options that were set for the stack. The leader resets those that the stack no
    longer asks for."""
    ENCRYPTION = "encryption"
    """The stage that all nodes and clients must adopt, one of `Stage`. Empty if the options of GlusterFS
    decide."""
    WATCH = "watch"
    """Identifies the leader's current uninterrupted series of observations. `whole` also rests on what
    earlier leaders observed, and a brick may have gone down and come back in a gap. So the leader relies on a
    brick only after its node has echoed this value in `MemberKey.CAUGHT_UP`."""
    AWAY = "away"
    """Unreachable nodes and when each was first seen so, one per line: `3=2026-01-01T00:00:00+00:00`."""
    PEERS = "peers"
    """The nodes in the pool, according to the leader's glusterd. A listed node whose own glusterd has no
    state has lost its disk."""
    TROUBLE = "trouble"
    """Problems that need an operator, one per line; empty if there are none."""
    SPLIT_BRAIN = "splitBrain"
    """The number of entries in split-brain, where no copy is known to be right; empty if unknown."""
    SPLIT_PATHS = "splitPaths"
    """A few of those entries, one per line."""
    PACE = "pace"
    """How fast copies heal and the volume fills (see `report.rates.text`); empty if unknown."""
    LEAVING = "leaving"
    """The bricks that a shrink drains once the controller has released the homes there, one per line."""
    TOLD = "told"
    """The state last announced in Events on the volume's PVCs: `well`, `degraded`, `full` or `unavailable`.
    If the replica sets differ, there is a word for each."""


STATUS_TELEMETRY: Final = frozenset(
    {
        *(StatusKey.LEADER, StatusKey.VOLUME, StatusKey.SHAPE, StatusKey.BRICKS, StatusKey.DOING),
        *(StatusKey.TROUBLE, StatusKey.SPLIT_BRAIN, StatusKey.SPLIT_PATHS, StatusKey.PACE, StatusKey.TOLD),
        StatusKey.LEAVING,
    }
)
"""Status keys whose changes wake no sidecar."""


class ObservedKey(StrEnum):
    """Data of the object with the last observations, all written by the leader."""

    OBSERVATIONS = "observations"
    """The latest observations and decisions, as binary data (see `observed.pack`)."""
    SETTINGS = "settings"
    """The `Settings` that the decisions were made with (see `codec.encode`)."""
