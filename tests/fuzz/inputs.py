"""The inputs of each harness from which libFuzzer starts."""

from itertools import product
from struct import pack
from uuid import UUID

ROOT, FILE, LINK, NEW = (UUID(int=number) for number in (1, 2, 4, 6))
CRASHES, HANDS_OVER, CRASHES_IN_OFFER = b"\0", b"\1", b"\2"
TABLES = ("header", "init", "requests", "handles", "nodes", "locks", "listings", "write-errors")


def message(values):
    """A dict of GlusterFS. It has no lengths, so a mutation can make a value longer or shorter."""
    return b"\n--\n".join(
        f"{key}=".encode() + (value if isinstance(value, bytes) else f"{value}\0".encode())
        for key, value in values.items()
    )


def damage(table, record, offset, value, to_the_end=False):
    """Sets a byte of the state in harnesses/state.c."""
    return bytes([TABLES.index(table), record, offset, 255 * to_the_end, value])


def serialized(key, value):
    return pack(">III", 1, len(key) - 1, len(value)) + key + value


def bulk_file(name, key=b"user.a\0", gfid=NEW):
    xattrs = key + pack(">I", 1) + b"b"
    head = pack(">16sIIIQ36xIII", gfid.bytes, 0o100644, 1, 1, 4, len(name), len(xattrs), 4)
    return head + name + xattrs + b"data"


def refill_record(gfid, name, xattrs, contents=b"data"):
    head = pack(">16s6I", gfid.bytes, 0o644, 1, 1, len(contents), len(name), len(xattrs))
    return head + name + xattrs + contents


def refill(name, xattrs, contents=b"data"):
    record = refill_record(NEW, name, xattrs, contents)
    return message({"glusterfs.refill": record, "glusterfs.refill-whole": 1})


def move_record(name, xattrs=b""):
    return pack(">16s256s5I24x", ROOT.bytes, name, 0o100644, 1, 1, 4, len(xattrs)) + xattrs + b"data"


def move(step, gfid, record):
    return message({"glusterfs.move": step, "glusterfs.move-other": "set-1", gfid: record})


def mark(text):
    return message({"trusted.glusterfs.dht.moving": text})


def clock(nanoseconds):
    return message({"glusterfs.clock": nanoseconds, "glusterfs.clock-floor": nanoseconds})


def mix_ups():
    """States in which a number, type or flag is wrong but possible. Random bytes rarely are."""
    fields = {
        "nodes": {0: [1], 8: [0, 1, 3, 4], 31: [8, 9], 63: [6, 17], 64: [0, 1, 2, 3], 68: [0]},
        "handles": {0: [1, 2, 3, 4], 8: [0, 3], 16: [255], 20: [1], 21: [1], 22: [1], 23: [1], 28: [32]},
        "requests": {0: [0], 4: [1, 28, 31, 32, 44], 16: [1, 3, 4], 40: [2, 3, 4], 48: [0], 57: [0], 72: [2]},
    }
    return {
        f"{table}-{record}-{offset}-{value}-{ending[0]}": ending + damage(table, record, offset, value)
        for table, offsets in fields.items()
        for offset, values in offsets.items()
        for record, value, ending in product((2, 3, 4), values, (CRASHES, HANDS_OVER))
    }


SEEDS = {
    "afr": {"hashes": message({"glusterfs.name-hashes": pack(">II", 1, 0xFFFFFFFF)})},
    "clock": {"reply": clock(18 * 10**17), "request": message({"stamp": pack("qq", 18 * 10**8, 1)})},
    "dht": {
        "departures": message(
            {
                "glusterfs.departed": b"\0\0\0\0first\0\0\0\0\1second\0",
                "glusterfs.departed-reach": 60000,
                "glusterfs.staying-sets": 2,
            }
        ),
        "record": message({"record": move_record(b"file")}),
        "name": message({"name": f"{ROOT}/file"}),
        "source": mark("source set-1 100644"),
        "copy": mark(f"copy set-1 120777 {ROOT} name"),
        "rename": mark(f"rename from {ROOT} to {ROOT} over {LINK} on set-1 old/new"),
    },
    "fuse": {
        "news": message({"news": NEW.bytes + pack(">I", 5), "gap": 9}),
        "names": message(
            {
                "names": NEW.bytes + pack(">II", 1, 5),
                "names-position": 1,
                "names-gap": 9,
                "watched": bytes(128),
            }
        ),
        "meter": message({"user.claim.terms": "1000 10 0 500 0", "user.claim.counters": pack(">QQ", 9, 1)}),
        "audit": message(
            {"user.claim.terms": "1 0 0", "user.claim.signals": bytes(40), "user.claim.audit": bytes(24)}
        ),
        "journal": message({"command": "journal/brick/1", "journal": bytes(50)}),
        "read": message({"command": "read/file/other", "user.a": "b", "glusterfs.content": b"data"}),
        "inspect": message({"command": "inspect/file", "trusted.glusterfs.shared": "1 0"}),
        "create": message({"command": "create/", "value": bulk_file(b"a\0") + bulk_file(b"b\0")}),
        **{command: message({"command": f"{command}/brick"}) for command in ("bricks", "room", "sync")},
    },
    "posix": {
        "bulk": message({"glusterfs.bulk-create": bulk_file(b"new\0")}),
        "link": message(
            {"glusterfs.bulk-create": bulk_file(b"new\0", b"trusted.glusterfs.shared\0", UUID(int=2))}
        ),
        "refill": refill(b"new\0", serialized(b"trusted.gfid\0", NEW.bytes)),
        "subfolder": refill(
            b"new/\0",
            serialized(b"trusted.gfid\0", NEW.bytes),
            refill_record(UUID(int=8), b"inner\0", serialized(b"trusted.gfid\0", UUID(int=8).bytes)),
        ),
        "read": move(0, FILE, move_record(b"file")),
        "fill": move(
            1, LINK, move_record(b"link", serialized(b"trusted.gfid2path.1\0", f"{ROOT}/a".encode()))
        ),
    },
    "server": {
        "news": message(
            {"position": 1, "names-position": 1, "watched": b"\1" * 128, "glusterfs.read-grant": 5}
        ),
        "recall": message({"scope": 0, "names-position": 1, "watched": b"\1" * 128, "expiring": b"\1" * 128}),
        "journal": message({"journal": 2, "trusted.afr.brick": pack(">III", 1, 0, 0)}),
    },
    "state": {
        "crash": CRASHES,
        "hand-over": HANDS_OVER,
        "crash-in-offer": CRASHES_IN_OFFER,
        **{table: HANDS_OVER + damage(table, 3, 8, 5) for table in TABLES},
        **mix_ups(),
    },
}
