"""What the journals of two copies and an arbiter say together."""

from unittest.mock import Mock

import pytest
from gluster_sidecar.claims.copies.engine.journal import _RECORD, LONGEST_WRITE, Journal, Kind
from gluster_sidecar.claims.store.bricks import Bricks, Page

START, INODE, OFFSET, LENGTH = 100, 7, 4096, 8192


def journal_of(lengths):
    """Each brick has a write of that length. With 0 it has none, and with None it is down."""

    def page(brick, position):
        if lengths[brick] is None:
            return None
        records = _RECORD.pack(INODE, OFFSET, lengths[brick], Kind.WRITTEN, 0) if lengths[brick] else b""
        return Page(1, position, position + len(records), records)

    return Journal(Mock(Bricks, sets=lambda: [[*lengths]], page=page), dict.fromkeys(lengths, START))


@pytest.mark.parametrize(
    ("first", "second", "copied"),
    [(None, 0, LONGEST_WRITE), (0, None, LONGEST_WRITE), (None, LENGTH, LENGTH), (LENGTH, 0, LENGTH)],
)
def test_a_write_is_covered_although_only_the_arbiter_reports_it(first, second, copied):
    changes = [*journal_of({"first": first, "second": second, "arbiter": 1}).changes()]
    assert {change.kind for change in changes} == {Kind.WRITTEN}
    assert max(change.end for change in changes) == OFFSET + copied
