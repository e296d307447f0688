"""Clients and bricks of the last release share a volume with today's, as during an upgrade."""

import os

import pytest
from gluster_sidecar.common.gluster.file_times import volume_ctime
from gluster_sidecar.contract.volume_options import COMMON

from lab import releases
from tests.integration.bare import bare, become_peers, mount, power_on, start_volume
from tests.integration.sharing.pools import applications
from tests.releases import unpack_image
from tests.sharing import promises
from tests.sharing.folders import ROUNDS, staged

pytestmark = [pytest.mark.lab, pytest.mark.thorough]

OLD_NODE, NEW_NODE, OLD_CLIENT, NEW_CLIENTS = 1, 2, 3, (4, 5)


@pytest.fixture(scope="module")
def pool(tmp_path_factory):
    old = tmp_path_factory.mktemp("release")
    unpack_image(releases.NEWEST, old)
    with bare(tmp_path_factory.mktemp("mixed"), NEW_NODE, *NEW_CLIENTS, clocks={OLD_CLIENT: 0}) as pool:
        pool.rootfs = old
        power_on(pool, OLD_NODE, OLD_CLIENT)
        become_peers(pool, OLD_NODE, NEW_NODE)
        start_volume(pool, OLD_NODE, NEW_NODE, options=COMMON)
        for client in (OLD_CLIENT, *NEW_CLIENTS):
            mount(pool, client, bricks=2)
        yield pool


@pytest.fixture
def start(pool):
    with applications(pool, (*NEW_CLIENTS, OLD_CLIENT)) as start:
        yield start


class TestNewClientsWithAnOldBrick(promises.Locks):
    test_an_upload = promises.CloseToOpen.test_an_upload_continues_on_the_other_machine


class TestAnOldAndANewClient(promises.Locks, promises.Appends):
    test_an_upload = promises.CloseToOpen.test_an_upload_continues_on_the_other_machine

    @pytest.fixture
    def start(self, pool):
        with applications(pool, (NEW_CLIENTS[0], OLD_CLIENT)) as start:
            yield start


@pytest.mark.parametrize(("renamer", "reader"), [(0, 1), (0, 2), (2, 0)], ids=["new", "to old", "from old"])
def test_the_old_name_of_a_folder_is_gone(start, renamer, reader):
    a, b = start(renamer), start(reader)
    for number in ROUNDS:
        staged(a, b, number)
        with pytest.raises(FileNotFoundError):
            b.call("listdir", "staging")


def test_an_old_brick_gets_the_calls_that_a_new_one_gets_in_chains(pool, start):
    a, names = start(0), [str(number) for number in range(20)]
    a.each([("unpack", name, ("fsync", None), ("close", None)) for name in names])
    for node in (OLD_NODE, NEW_NODE):
        copies = [pool.files(node) / "data/brick" / start.name / name for name in names]
        assert {(copy.read_text(), copy.stat().st_uid, copy.stat().st_mtime) for copy in copies} == {
            ("text", 30, 2000)
        }


def test_a_new_client_sees_what_an_old_one_has_closed(start):
    new, old = start(0), start(2)
    for number in range(10):
        for text in ("one", "two"):
            old.write(f"f{number}", text, 1)
            assert new.read(f"f{number}") == text


def test_a_change_moves_the_time_that_an_old_client_with_a_fast_clock_has_set(pool, start):
    new, old = start(0), start(2)
    new.write("f", "1")
    fd = new.call("open", "f", os.O_WRONLY)
    pool.set_clock(OLD_CLIENT, 40)
    old.write("f", "2")
    pool.set_clock(OLD_CLIENT, 0)
    copies = [str(pool.files(node) / "data/brick" / start.name / "f") for node in (OLD_NODE, NEW_NODE)]
    before = volume_ctime(copies[0])
    new.call("posix_fallocate", fd, 0, 2)
    assert volume_ctime(copies[0]) == volume_ctime(copies[1]) > before
