"""What is promised to a claim is there, whatever the trash and other claims take."""

import errno
import itertools
import os
from concurrent.futures import ThreadPoolExecutor

import pytest
from gluster_sidecar.contract.claims import State
from gluster_sidecar.csi.claims import housekeeping, room, room_requests, space
from gluster_sidecar.csi.claims.bricks import Bricks
from gluster_sidecar.csi.claims.recount import Recount
from gluster_sidecar.csi.claims.volume import Volume

from tests.integration.claims.provisioned import MIB, B, claims_on, fill_set
from tests.integration.commands import wait_for

pytestmark = pytest.mark.lab


@pytest.fixture(scope="module")
def claims(tmp_path_factory):
    with claims_on(tmp_path_factory.mktemp("space"), "1x3", disk_size="1G") as claims:
        yield claims


class Leader:
    def __init__(self, claims, recount=None, **settings):
        self.events, self.provisioner = [], claims.provisioner
        self.recount = recount or Recount(claims.provisioner.store)
        self.space = space.Space(self.provisioner, self.recount, self.announce, **settings)
        self.round()

    def announce(self, record, reason, message):
        self.events.append((reason, record.id))

    def round(self):
        self.recount.round()
        self.space.round()
        housekeeping.remove_expired(self.provisioner, 7)

    def beside(self, *work):
        with ThreadPoolExecutor() as thread:
            result = thread.submit(*work)
            wait_for("the application ends", lambda: self.round() or result.done())
        return result.result()


def allocate(folder, size):
    with (folder / "file").open("wb") as file:
        os.posix_fallocate(file.fileno(), 0, size)


def test_the_trash_gives_way_to_a_claim_within_its_limit(claims):
    trash = [claims.new(600 * MIB) for _ in range(2)]
    for claim, size in zip(trash, (500 * MIB, 50 * MIB), strict=True):
        allocate(claims.path(claim), size)
        claims.provisioner.delete(claim.id, is_snapshot=False)
    first, second = claims.new(600 * MIB), claims.new(600 * MIB)
    with pytest.raises(OSError, match=os.strerror(errno.ENOSPC)):
        Leader(claims, keeps_trash=True).beside(allocate, claims.path(first), 590 * MIB)
    (claims.path(first) / "file").unlink()
    leader = Leader(claims)
    leader.round()
    with (claims.path(first) / "sparse").open("wb") as sparse:
        leader.beside(os.pwrite, sparse.fileno(), b"x", 590 * MIB)
    assert leader.events == [], "neither a start nor a hole removes anything"
    leader.beside(allocate, claims.path(second), 590 * MIB)
    assert leader.events == [(space.REMOVED_REASON, trash[0].id)]
    assert [record.id for record in claims.provisioner.store.all() if record.state is State.TRASHED] == [
        trash[1].id
    ]


def append(path, mib):
    with path.open("ab") as file:
        file.write(b"x" * mib * MIB)
        os.fsync(file.fileno())


@pytest.mark.thorough
def test_static_writes_and_restores_take_only_the_trash_that_helps(tmp_path):
    with claims_on(tmp_path, "2x2", disk_size="600M") as claims:
        static, volume = claims.pool.files(B) / "m", Volume(claims.pool.files(B) / "pods")
        bricks, leader = Bricks(claims.provisioner.store.root), Leader(claims)
        trash = [claims.new(100 * MIB) for _ in range(5)]
        for claim, index in zip(trash, (1, 0, 1, 0, 1), strict=True):
            fill_set(claims.path(claim), index, 70 * MIB)
            claims.provisioner.delete(claim.id, is_snapshot=False)

        def purged():
            return [[claim.id for claim in trash].index(identity) for _, identity in leader.events]

        logs = [fill_set(static, index, each.free - 30 * MIB) for index, each in enumerate(bricks.rooms())]
        for _ in range(3):
            leader.round()
        assert purged() == [], "nothing waits"
        for _ in range(10):
            append(logs[0], 4)
            leader.round()
            if purged():
                break
        assert purged() == [1], "the oldest has nothing on that set"

        with volume.workplace("restore", print) as place:
            (place / "loaded").touch()
            bricks.commit()
            wait_for("the meters show the trash", lambda: room.available(volume).trash > 270 * MIB)
            needed = room.available(volume).free + 30 * MIB
            with room_requests.requesting(volume.scratch, 5000 * MIB):
                leader.beside(room.make_room, volume, needed, print)
            assert room.available(volume).free >= needed
            assert (purged(), (place / "loaded").exists()) == ([1, 0], True)
        wait_for("the requests end", lambda: not room_requests.pending(bricks.folder / volume.scratch.name))

        def fill_up(paths):
            for path in paths:
                with pytest.raises(OSError, match=os.strerror(errno.ENOSPC)):  # noqa: PT012
                    while True:
                        append(path, 2)

        def start_job():
            with volume.workplace("next", print) as place:
                room.make_room(volume, MIB, print)
                for number in range(8):
                    (place / str(number)).write_text("restored")

        (killed := volume.scratch / "killed").mkdir()
        (killed / "lock").touch()
        fill_up([fill_set(killed, index, MIB) for index in (0, 1)])
        start_job()
        assert os.listdir(volume.scratch) == ["meter"]

        fill_up(logs)
        leader = Leader(claims)
        leader.beside(start_job)
        assert purged() == [2, 3], "new files need room on each set"


@pytest.mark.thorough
def test_no_claim_takes_the_inodes_of_the_others(tmp_path):
    """The writer and the leader take turns, so that neither's speed decides. A file counts as a second."""
    created = 0

    def create_files(folder):
        nonlocal created
        for created in itertools.count():
            (folder / str(created)).touch()
            if created % 500 == 0:
                leader.round()

    with claims_on(tmp_path, "1x3", disk_size="600M") as claims:
        volume = os.statvfs(claims.provisioner.store.root)
        greedy, other = (claims.new(volume.f_blocks * volume.f_frsize * share // 4) for share in (1, 3))
        leader = Leader(claims, Recount(claims.provisioner.store, wall=lambda: 1.0 + created))
        with pytest.raises(OSError, match=os.strerror(errno.EDQUOT)):
            create_files(claims.path(greedy))
        assert leader.events == [(space.INODES_REASON, greedy.id)]
        assert os.statvfs(claims.path(other)).f_ffree > 0.4 * volume.f_files
        (claims.path(other) / "file").touch()
        (claims.path(greedy) / "0").write_text("still grows")
