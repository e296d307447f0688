"""A program that goes through a folder gets its other files ahead, and sees no less for it."""

import functools
import itertools
import os
import stat

import pytest

from tests.integration.caching.quiet_files import STORES_PAGES
from tests.integration.claims.provisioned import HOMES
from tests.integration.default_stack import CONTROLLER, default_stack
from tests.waiting import wait_for

pytestmark = [pytest.mark.lab, pytest.mark.thorough]
fetches_ahead = pytest.mark.skipif(not STORES_PAGES, reason="no pages are stored before Linux 6.12")

FILES, SIZE = 20, 100
TEXT = b"o" * SIZE
FETCHED_AT_ONCE = 32
"""As in fuse-first-reads.c."""


@pytest.fixture(scope="module", params=[1, 2, "home"])
def rig(request, tmp_path_factory):
    """The number of sets. With `home` there are two, and each PVC lives on the second."""
    sets, options = (2, HOMES) if request.param == "home" else (request.param, {})
    with default_stack(tmp_path_factory.mktemp("ahead"), sets, options, is_packed=True) as rig:
        rig.pvc = functools.partial(rig.pvc, home=1 if options else None)
        yield rig


def quiet_folders(rig, count, files=FILES, reader=None):
    """Returns a PVC and its folders, whose files are old enough for leases. `b` has not seen them."""
    reader = reader or rig.b
    pvc, folders = rig.pvc(clients=(rig.a, reader)), [str(number) for number in range(count)]
    pvc.fill(folders, files, SIZE)
    pvc.fill(["latest"], 1, SIZE)
    latest = pvc.b / "latest/0"
    wait_for("the files are quiet", lambda: "open" not in reader.rounds(latest.read_bytes))
    return pvc, folders


def paths(top, folders, files=FILES):
    return [top / folder / str(number) for folder in folders for number in range(files)]


def read_all(files):
    assert {file.read_bytes() for file in files} == {TEXT}


def stat_all(files):
    assert {file.stat().st_size for file in files} == {SIZE}


@fetches_ahead
@pytest.mark.parametrize("is_listed", [False, True])
def test_the_files_of_a_folder_come_in_one_request(rig, is_listed):
    pvc, folders = quiet_folders(rig, 8)

    def work():
        for folder in folders:
            if is_listed:
                os.listdir(pvc.b / folder)
            read_all(paths(pvc.b, [folder]))

    rounds = rig.b.rounds(work, len(folders) * FILES)
    assert sum(rounds.values()) < 0.1 + 0.3 * len(rig.sets), rounds


@fetches_ahead
def test_the_largest_files_are_got_ahead_too(rig):
    """Their replies together exceed a mebibyte. A file that is not got ahead costs a round."""
    pvc, count, size = rig.pvc(), 150, 63 << 10
    pvc.fill(["large"], count, size)
    quiet_folders(rig, 0)  # it awaits a later file
    files, read = paths(pvc.b, ["large"], count), set()
    rounds = rig.b.rounds(lambda: read.update(file.read_bytes() for file in files), count)
    assert read == {b"o" * size}
    assert sum(rounds.values()) < 0.8, rounds


def test_a_program_that_only_stats_gets_a_listing_and_no_grant(rig):
    """A grant would cost the next writer a recall, and only a lookup or an open brings one."""
    pvc, folders = quiet_folders(rig, 8)
    rounds = rig.b.rounds(lambda: stat_all(paths(pvc.b, folders)), len(folders) * FILES)
    assert max(sum(rounds.values()), rounds["lookup"]) < 0.15 + 0.1 * len(rig.sets), rounds


def test_a_tree_beyond_the_clients_cache_costs_no_lookup_for_each_file(rig):
    """The ratio is that of 30,000 files to the default limit."""
    [small] = rig.add_clients([CONTROLLER + 3], ["lru-limit=440"])
    pvc, folders = quiet_folders(rig, 40, reader=small)
    stat_all(files := paths(pvc.b, folders))
    rounds = small.rounds(lambda: stat_all(files), len(files))
    assert sum(rounds.values()) < 0.15 + 0.1 * len(rig.sets), rounds


@fetches_ahead
def test_a_wrong_guess_at_most_doubles_the_lookups(rig):
    pvc, folders = quiet_folders(rig, 24)
    rounds = rig.b.rounds(lambda: read_all(paths(pvc.b, folders, 1)))
    # Each read looks up its folder on each set, and its file.
    assert rounds["lookup"] < len(folders) * (len(rig.sets) + 2) + FETCHED_AT_ONCE, rounds


def assert_gone(file):
    with pytest.raises(FileNotFoundError):
        file.read_bytes()


def is_written(changed, seen):
    changed.write_bytes(b"n" * SIZE)
    assert seen.read_bytes() == b"n" * SIZE


def is_written_after_a_stat(changed, seen):
    seen.stat()
    is_written(changed, seen)


def is_replaced(changed, seen):
    (new := changed.with_name("new")).write_bytes(b"new")
    new.rename(changed)
    assert seen.read_bytes() == b"new"


def is_deleted(changed, seen):
    changed.unlink()
    assert_gone(seen)


def is_renamed(changed, seen):
    changed.rename(changed.with_name("new"))
    assert_gone(seen)


def leaves_its_name_free(changed, seen):
    changed.unlink()
    seen.touch(exist_ok=False)


def leaves_its_name_free_for_a_folder(changed, seen):
    changed.unlink()
    seen.mkdir()


def gets_another_mode(changed, seen):
    changed.chmod(0o604)
    with seen.open("rb") as file:
        assert stat.S_IMODE(os.fstat(file.fileno()).st_mode) == 0o604


def outlives_its_name(changed, seen):
    with seen.open("rb") as file:
        changed.unlink()
        assert file.read() == TEXT


CHANGES = (
    is_written,
    is_written_after_a_stat,
    is_replaced,
    is_deleted,
    is_renamed,
    leaves_its_name_free,
    leaves_its_name_free_for_a_folder,
    gets_another_mode,
    outlives_its_name,
)


@pytest.mark.parametrize("use", [read_all, stat_all])
def test_each_change_of_a_file_that_was_got_ahead_shows_at_once(rig, use):
    """The change comes from another node, or from the same."""
    pvc, folders = quiet_folders(rig, 2 * len(CHANGES), 12)
    for folder, (change, top) in zip(folders, itertools.product(CHANGES, pvc.all), strict=True):
        *first, last = paths(pvc.b, [folder], 12)
        use(first)
        change(top / folder / last.name, last)
