"""A listing opens its folder on one copy, and needs that copy no more than any other."""

import os

import pytest

from tests.integration.default_stack import default_stack

pytestmark = [pytest.mark.lab, pytest.mark.thorough]

FOLDERS = [str(number) for number in range(12)]


@pytest.fixture(scope="module")
def rig(tmp_path_factory):
    with default_stack(tmp_path_factory.mktemp("listings")) as rig:
        yield rig


@pytest.fixture
def pvc(rig):
    made = rig.pvc()
    made.fill(FOLDERS, 2)
    return made


def test_a_listing_costs_four_requests(rig, pvc):
    """They open the folder, get its attributes, read it and close it. Each lookup on the path is a round."""

    def list_all():
        assert [sorted(os.listdir(pvc.b / folder)) for folder in FOLDERS] == [["0", "1"]] * len(FOLDERS)

    rounds = rig.b.rounds(list_all, len(FOLDERS))
    assert sum(rounds.values()) - rounds["lookup"] < 1.7, rounds


def test_a_folder_that_another_node_has_replaced_is_not_listed_as_empty(pvc):
    for folder in FOLDERS:
        (pvc.a / folder / "d").mkdir()
        assert os.listdir(pvc.b / folder / "d") == []
        (pvc.a / folder / "d").rmdir()
        (pvc.a / folder / "d/new").mkdir(parents=True)
        assert os.listdir(pvc.b / folder / "d") == ["new"]


def test_an_open_folder_is_listed_and_synced_while_its_copy_is_away_and_after_that(rig, pvc):
    """Each of the two copies is the listed one of some folders."""
    during, after = ([os.open(pvc.b / folder, os.O_RDONLY) for folder in FOLDERS] for _ in range(2))

    def assert_whole(descriptors):
        for fd in descriptors:
            os.fsync(fd)
            assert sorted(os.listdir(fd)) == ["0", "1", "new"]
            os.close(fd)

    rig.volume("set", "cluster.self-heal-daemon", "off")
    rig.leave(2)
    rig.await_bricks()
    for folder in FOLDERS:
        (pvc.a / folder / "new").touch()
    assert_whole(during)
    rig.come_back(2)
    assert_whole(after)
