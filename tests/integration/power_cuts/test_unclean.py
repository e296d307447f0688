"""Copies lose power and unsynced data while a client writes. The sidecars get them back in sync (invariant
`unclean-is-not-in-sync`).

`POWER_CUTS` sets the number of cuts on each file system.
"""

from __future__ import annotations

import os
from collections.abc import Iterator

import pytest
from gluster_sidecar.common.gluster.gfid import gfid_at, handle_of
from gluster_sidecar.common.gluster.pending_index import DIRTY
from gluster_sidecar.contract.volume_options import DURABILITY
from gluster_sidecar.storage_node.daemon.blame import COUNTERS

from tests.integration.observations import all_well, await_copies, await_no_marks, come_back, on_brick, starts
from tests.integration.pool import Pool, running
from tests.integration.power_cuts.copiers import assert_whole, copiers
from tests.integration.power_cuts.roles import CLIENT, COPIES, SET
from tests.integration.writer import Tree, copy_of, writer
from tests.postgres import image_with_programs
from tests.simulation.pool import host

pytestmark = [pytest.mark.lab]

CUTS = int(os.environ.get("POWER_CUTS", "2"))


@pytest.fixture(params=["ext4", pytest.param("xfs", marks=pytest.mark.thorough)])
def pool(request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Pool]:
    """Two copies and a witness with the default options, and a client on a machine that keeps its power."""
    folder = tmp_path_factory.mktemp(request.param)
    with running(folder, *SET, CLIENT, file_system=request.param) as pool:
        pool.want(*SET, spares=(CLIENT,), grace=3600)
        pool.settled(*SET)
        pool.shell(CLIENT, f"mkdir -p /m && mount -t glusterfs {host(1)}:/data /m")
        yield pool


def test_nothing_that_was_acknowledged_is_lost_and_nothing_deleted_comes_back(pool: Pool) -> None:
    """This includes unsynced writes. Without `daemon.dirty_marking`, the copies differ but are reported
    healthy."""
    written = dict[int, Tree]()
    for number in range(1, CUTS + 1):
        lost = COPIES[number % 2]
        all_well(pool)
        with writer(pool, CLIENT, f"/m/{number}", number) as writes:
            writes.go_on()
            before = starts(pool, *COPIES)
            pool.cut_power(lost)
            pool.announce(lost, ready=False)
            writes.go_on()
            pool.power_on(lost)
            pool.announce(lost)
            await_copies(pool, before, lost)
            writes.go_on()
            writes.end()
        assert writes.asked == ()
        assert "(names: survivor" in pool.shell(sum(COPIES) - lost, "cat /var/log/daemon.log")
        for node in COPIES:  # a daemon names the record only if it is incomplete
            assert "record of changes" not in pool.shell(node, "cat /var/log/daemon.log")
        all_well(pool)
        written[number] = writes.there
        for node in COPIES:
            for folder, there in written.items():
                assert copy_of(pool, node, str(folder)) == there, f"node {node}, folder {folder}"


@pytest.mark.thorough
def test_copies_that_lose_power_together_end_identical(pool: Pool) -> None:
    """What was not synced may be lost, and is lost on both or on none."""
    for number in range(1, CUTS + 1):
        all_well(pool)
        with writer(pool, CLIENT, f"/m/{number}", number) as writes:
            writes.go_on()
            before = starts(pool, *COPIES)
            pool.cut_power(*COPIES)
            come_back(pool, before, *COPIES)
            writes.end()
        all_well(pool)
        for folder in range(1, number + 1):
            one, other = (copy_of(pool, node, str(folder)) for node in COPIES)
            assert one == other, f"folder {folder}"
    # A mark that no heal clears would keep a brick that restarts later out of sync.
    before = starts(pool, *COPIES)
    pool.shell(1, "kill -9 $(pidof glusterfsd)")
    await_copies(pool, before, 1)


@pytest.mark.thorough
@pytest.mark.parametrize("file_system", ["ext4", "xfs"])
def test_power_cuts_beside_tar_and_rsync(tmp_path, file_system):
    """Their files have cached locks and deferred attributes. Each copy loses power, and then both."""
    with running(tmp_path, *SET, CLIENT, file_system=file_system, rootfs=image_with_programs()) as pool:
        pool.want(*SET, spares=(CLIENT,), grace=3600)
        pool.settled(*SET)
        pool.shell(CLIENT, f"mkdir -p /m && mount -t glusterfs {host(1)}:/data /m")
        for number, lost in enumerate([*([COPIES[cut % 2]] for cut in range(CUTS)), COPIES]):
            all_well(pool)
            before = starts(pool, *COPIES)
            with (
                copiers(pool, CLIENT, f"/m/trees-{number}") as finished,
                writer(pool, CLIENT, f"/m/{number}", number) as writes,
            ):
                writes.go_on()
                pool.cut_power(*lost)
                if lost != COPIES:
                    writes.go_on()
            come_back(pool, before, *lost)
            all_well(pool)
            await_no_marks(pool, *COPIES)
            one, other = (copy_of(pool, node, f"trees-{number}") for node in COPIES)
            assert one == other
            if lost != COPIES:
                assert_whole(pool, CLIENT, finished)


@pytest.mark.thorough
@pytest.mark.parametrize("durability", DURABILITY)
def test_a_rename_over_a_file_that_reached_one_copy_is_no_split_brain(tmp_path, durability):
    """GlusterFS alone finds two files under one name and no blame. The sidecars' ranking decides."""
    with running(tmp_path, *SET, CLIENT) as pool:
        pool.want(*SET, spares=(CLIENT,), grace=3600)
        pool.settled(*SET)
        for key, value in DURABILITY[durability].items():
            pool.gluster(1, "volume", "set", "data", key, value)
        all_well(pool)
        pool.shell(CLIENT, f"mkdir -p /m && mount -t glusterfs {host(1)}:/data /m")
        pool.shell(CLIENT, "mkdir -p /m/to/from && cd /m/to && echo old > file && echo new > from/file")
        before = starts(pool, *COPIES)
        for node in COPIES:
            brick = on_brick(pool, node)
            if durability == "acknowledged":  # it marks a folder before each change
                for folder in ("to", "to/from"):
                    os.setxattr(brick / folder, DIRTY, COUNTERS.pack(0, 0, 1))
            if node == COPIES[-1]:
                gfid = gfid_at(str(brick / "to/file"))
                (brick / "to/from/file").rename(brick / "to/file")
                os.unlink(handle_of(str(brick), gfid))
            pool.shell(node, "sync -f /data")
        pool.cut_power(*COPIES)
        come_back(pool, before, *COPIES)
        all_well(pool)
        await_no_marks(pool, *COPIES)
        one, other = (copy_of(pool, node, "to") for node in COPIES)
        assert one == other
        contents = {path: text for path, (_, text) in one.items() if text}
        assert contents in ({"file": "new\n"}, {"file": "old\n", "from/file": "new\n"})
