"""Damaged inputs that a parser must reject. Each finding of a fuzzer is added here."""

from struct import pack

from tests.fuzz.inputs import (
    CRASHES,
    HANDS_OVER,
    LINK,
    clock,
    damage,
    message,
    move,
    move_record,
    refill,
    serialized,
)

UNENDED_KEY = serialized(b"user.a", b"b")
MISSING_PAIR = pack(">I", 2) + serialized(b"user.a\0", b"b")[4:]

REFUSED_STATES = {
    "no-version": CRASHES + damage("header", 0, 0, 0),
    "no-version-and-no-init": CRASHES + damage("header", 0, 0, 0) + damage("init", 0, 20, 0),
    "requests-end-at-0": CRASHES + damage("header", 0, 4, 0),
    "too-many-requests": CRASHES + damage("header", 0, 7, 0x7F),
    "too-many-handles": CRASHES + damage("header", 0, 11, 0x7F),
    "unwritten-nodes": CRASHES + damage("header", 0, 14, 0x04),
    "too-many-locks": HANDS_OVER + damage("header", 0, 19, 0x7F),
    "other-protocol": CRASHES + damage("init", 0, 0, 8),
    "old-protocol": CRASHES + damage("init", 0, 4, 1),
    "nodes-without-init": CRASHES + damage("init", 0, 20, 0),
    "node-is-the-root": CRASHES + damage("nodes", 4, 31, 1),
    "two-nodes-of-a-file": CRASHES + damage("nodes", 4, 31, 5),
    "unknown-file-type": CRASHES + damage("nodes", 4, 64, 99),
    "unended-name": CRASHES + damage("nodes", 4, 68, ord("a"), to_the_end=True),
    "negative-lock": HANDS_OVER + damage("locks", 0, 23, 0x80),
    "unknown-lock-type": HANDS_OVER + damage("locks", 0, 36, 9),
}
"""The client must say why it does not take these over."""

LOST_LISTINGS = {
    "listing-outside": HANDS_OVER + damage("handles", 3, 27, 0xFF),
    "long-entry": HANDS_OVER + damage("listings", 0, 17, 0x20),
}

CASES = {
    "clock": {
        "late-stamp": message({"stamp": pack("qq", 117647749009920, 1)}),
        "late-clock": clock(2**63 - 1),
        "early-clock": clock(-(2**63)),
    },
    "posix": {
        "refill-unended-key": refill(b"new\0", UNENDED_KEY),
        "refill-missing-pair": refill(b"new\0", MISSING_PAIR),
        "move-unended-key": move(1, LINK, move_record(b"link", UNENDED_KEY)),
    },
    "state": {
        **REFUSED_STATES,
        **LOST_LISTINGS,
        "lost-handle": CRASHES + damage("handles", 3, 0, 0),
        "lost-file": CRASHES + damage("nodes", 4, 0, 0),
        "lost-folder": CRASHES + damage("nodes", 3, 0, 0),
        "parked-opcode": CRASHES + damage("requests", 2, 6, 1),
        "parked-number": CRASHES + damage("requests", 2, 39, 0x7F),
        "parked-handle": CRASHES + damage("requests", 3, 40, 99),
        "parked-range": HANDS_OVER + damage("requests", 2, 63, 0x80),
        "parked-name": CRASHES + damage("requests", 4, 40, ord("a"), to_the_end=True),
    },
}
