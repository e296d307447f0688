"""A snapshot stores only the files that have changed, and the bricks copy those by themselves."""

import errno
import mmap
import os
import random
from contextlib import closing, contextmanager
from itertools import pairwise

import pytest
from gluster_sidecar.claims.copies.engine import on_bricks
from gluster_sidecar.claims.copies.engine.former import Snapshot
from gluster_sidecar.claims.copies.engine.tree_copy import TreeCopy
from gluster_sidecar.claims.store import tree
from gluster_sidecar.claims.store.records import BACKUP_PREFIX
from gluster_sidecar.common.gluster.gfid import gfid_at, handle_of
from gluster_sidecar.common.gluster.suspects import suspect

from lab import bit_rot
from tests.files import ODD_NAMES, fill
from tests.integration.claims.provisioned import MIB, created, wanted
from tests.integration.claims.series import Series, save, with_links
from tests.integration.default_stack import default_stack

pytestmark = [pytest.mark.lab, pytest.mark.thorough]
SIZES = {"small": 3000, "medium": 100_000, "large": 3 * MIB + 5}
COPIES = (1, 2)


@pytest.fixture(scope="module", params=["xfs", "ext4"])
def rig(tmp_path_factory, request):
    with default_stack(tmp_path_factory.mktemp("shared"), file_system=request.param, disk_size="2G") as rig:
        yield rig


@pytest.fixture
def series(rig):
    assert not rig.mend_all()
    return Series(rig)


@contextmanager
def with_same_times(path):
    before = path.stat()
    yield path
    os.utime(path, ns=(before.st_atime_ns, before.st_mtime_ns))


@pytest.fixture
def sent(monkeypatch):
    """The lengths of the contents that the controller has read through its mount."""
    amounts, pread = [], os.pread

    def counted(handle, size, at):
        if "/.gluster-claims/" in (path := os.readlink(tree.path_of(handle))) and "/brick/" not in path:
            amounts.append(size)
        return pread(handle, size, at)

    monkeypatch.setattr(os, "pread", counted)
    return amounts


def test_unchanged_files_are_shared_and_show_their_own_links_and_times(series):
    fill(series.files, has_acls=False)
    first = series.take()
    times = {path: path.lstat().st_ctime_ns for path in series.path(first).rglob("*")}
    second = series.take()
    assert series.shared(first, second) == {"a/b/big", "link", "a/nothing", "holes", *ODD_NAMES}
    series.check()
    assert series.store.promised(second) < 40_000 < 30 * MIB < series.store.promised(first)
    assert tree.usage(series.path(second)) == second.copied == first.copied

    clone = created(series.rig.provisioner, wanted(first.size, source=second.id))
    assert with_links(series.path(clone)) == series.taken[second.id]
    assert not series.shared(clone, second)
    series.delete(second)
    forgetful = series.rig.a.place / series.path(first).relative_to(series.rig.b.place)
    assert [path.lstat().st_ctime_ns for path in forgetful.rglob("*")] == [*times.values()]


@pytest.mark.parametrize("is_sealed", [False, True], ids=["fresh", "sealed"])
def test_no_change_hides_behind_equal_times(series, is_sealed):
    kinds = ("same", "written", "mapped", "xattr", "mode", "replaced")
    names = [f"{kind}-{size}" for kind in kinds for size in SIZES]
    for name in names:
        save(series.files / name, random.randbytes(SIZES[name.split("-")[1]]))
    first = series.take()
    if is_sealed:
        series.seal(series.pvc, *names)
        series.seal(first, *names)
    for size, length in SIZES.items():
        with with_same_times(series.files / f"written-{size}") as path:
            save(path, b"changed", length - 7)
        with (
            with_same_times(series.files / f"mapped-{size}") as path,
            path.open("r+b") as file,
            mmap.mmap(file.fileno(), 0) as memory,
        ):
            memory[length // 2] ^= 1
            memory.flush()
        os.setxattr(series.files / f"xattr-{size}", "user.new", b"")
        (series.files / f"mode-{size}").chmod(0o600)
        with with_same_times(series.files / f"replaced-{size}") as path:
            save(series.files / "new", random.randbytes(length))
            (series.files / "new").rename(path)
    if is_sealed:
        series.seal(series.pvc, *names)
    assert series.shared(first, series.take()) == {f"same-{size}" for size in SIZES}
    series.check()


def test_a_file_that_gains_or_loses_a_link_keeps_its_link_count_in_each_snapshot(series):
    for name in ("gains", "loses", "splits", "stays"):
        save(series.files / name, b"x" * 5000)
    for name in ("loses", "splits", "stays"):
        os.link(series.files / name, series.files / f"{name}-too")
    first = series.take()
    os.link(series.files / "gains", series.files / "gains-too")
    (series.files / "loses-too").unlink()
    with with_same_times(series.files / "splits-too") as path:
        path.unlink()
        save(path, b"x" * 5000)
    assert series.shared(first, series.take()) == {"stays", "stays-too"}
    series.check()


def test_a_file_with_the_most_links_is_stored_again(series):
    for name in ("one", "two"):
        save(series.files / name, name.encode())
    os.link(series.files / "two", series.files / "two-too")
    series.rig.volume("set", "storage.max-hardlinks", "3")
    try:
        taken = [series.take() for _ in range(5)]
    finally:
        series.rig.volume("set", "storage.max-hardlinks", "10000")
    assert [series.shared(*pair) for pair in pairwise(taken)] == [{"one"}, {"one"}, set(), {"one"}]
    series.check()


def test_a_write_after_the_link_changes_no_earlier_snapshot(series):
    for name, size in SIZES.items():
        save(series.files / name, random.randbytes(size))
    first, folder = series.take(), series.store.folder(series.pvc.id)
    former = Snapshot(series.store.folder(first.id) / "data", 0, lambda: True)
    (draft := folder / "draft").mkdir()
    with closing(TreeCopy(folder / "data", draft / "data", draft, former=former)) as copy:
        assert any(copy.make_pass(lambda _: None) for _ in range(3))
        assert sum(copy.manifest.savings().values()) > sum(SIZES.values())
        copy.checkpoint()
    for name in SIZES:
        save(series.files / name, b"later", 100)
    with closing(TreeCopy(folder / "data", draft / "data", draft)) as copy:  # the former one is deleted
        assert any(copy.make_pass(lambda _: None) for _ in range(3))
        copy.finish(lambda _: None)
    assert with_links(draft / "data") == with_links(series.pvc.b)
    series.check()


def test_a_snapshot_of_a_backup_shares_nothing(series):
    save(series.files / "file", b"contents")
    first, of_backup, last = (
        series.take(series.request(title=f"team/{name}")) for name in ("a", BACKUP_PREFIX, "b")
    )
    assert (series.shared(first, of_backup), series.shared(first, last)) == (set(), {"file"})


def test_snapshots_go_in_any_order_and_leave_nothing(series):
    for name in "abcd":
        save(series.files / name, random.randbytes(MIB))
    taken = []
    for name in "abcd":
        save(series.files / name, b"changed")
        taken.append(series.take())
    gfids = {gfid_at(str(path)) for one in taken for path in series.on(1, one).iterdir()}
    for number in (1, 0, 3, 2):
        assert 0 < series.promised() - series.stored((1, "brick")) < 40_000
        series.delete(taken[number])
        series.check()
    bricks = [str(series.rig.brick(node)) for node in series.rig.nodes]
    assert not [gfid for gfid in gfids for brick in bricks if os.path.lexists(handle_of(brick, gfid))]


def test_a_damaged_file_is_not_inherited(series):
    for name, size in SIZES.items():
        save(series.files / name, random.randbytes(size))
    first = series.take()
    series.seal(series.pvc, *SIZES)
    series.seal(first, *SIZES)
    for node in COPIES:
        for name in SIZES:
            bit_rot.flip(series.on(node, first) / name, 1000)
        suspect(str(series.rig.brick(node)), gfid_at(str(series.on(node, first) / "large")))
    del series.taken[first.id]
    assert not series.shared(first, series.take())
    series.check()
    series.delete(first)


def test_large_files_stay_on_the_bricks(series, sent, monkeypatch):
    save(series.files / "large", contents := random.randbytes(40 * MIB + 123))
    series.seal(series.pvc, "large")
    paced, pace = [], series.rig.provisioner.copies.throttle.take
    monkeypatch.setattr(series.rig.provisioner.copies.throttle, "take", lambda n: paced.append(n) or pace(n))
    os.sync()
    free = os.statvfs(series.rig.brick(1)).f_bavail
    first = series.take()
    taken = (free - (now := os.statvfs(series.rig.brick(1))).f_bavail) * now.f_frsize
    if series.rig.file_system == "xfs":
        assert max(taken, sum(paced)) < 2 * MIB
    assert [(series.on(node, first) / "large").read_bytes() == contents for node in COPIES] == [True] * 2

    series.seal(first, "large")
    paced.clear()
    assert series.shared(first, series.take()) == {"large"}
    assert sum(paced) < MIB
    assert not sent
    series.check()


@pytest.mark.parametrize("copy", [0, 1])
def test_a_damaged_block_gets_no_fresh_checksum(series, copy):
    save(series.files / "large", contents := random.randbytes(SIZES["large"]))
    series.seal(series.pvc, "large")
    for offset in (MIB + 5, 3 * MIB + 1):
        series.pvc.rot("large", copy, offset)
    first = series.take()
    series.seal(first, "large")
    for node in COPIES:
        file = series.on(node, first) / "large"
        is_suspect = (series.rig.brick(node) / ".glusterfs/checksums/suspects" / gfid_at(str(file))).exists()
        assert is_suspect or file.read_bytes() == contents
    assert (series.path(first) / "large").read_bytes() == contents


def test_a_cloned_block_keeps_its_checksum(series):
    if series.rig.file_system != "xfs":
        pytest.skip("only XFS clones blocks")
    save(series.files / "large", random.randbytes(3 * MIB))
    series.seal(series.pvc, "large")
    for copy in (0, 1):
        series.pvc.rot("large", copy, MIB)
    first = series.take(is_noted=False)
    series.seal(first, "large")
    with pytest.raises(OSError, match=os.strerror(errno.EIO)):
        (series.path(first) / "large").read_bytes()


def test_copies_that_differ_after_a_dead_writer_give_one_snapshot(series):
    save(series.files / "large", random.randbytes(3 * MIB))
    assert series.rig.heal()
    bit_rot.flip(series.pvc.on(2) / "large", MIB)
    for node in COPIES:  # as a write leaves it that has reached one copy. No index has it, so no heal comes.
        os.setxattr(series.pvc.on(node) / "large", "trusted.afr.dirty", b"\0\0\0\1" + bytes(8))
    first = series.take(is_noted=False)
    assert len({(series.on(node, first) / "large").read_bytes() for node in COPIES}) == 1


def test_pods_can_neither_copy_nor_share(series):
    save(path := series.files / "file", b"contents")
    with path.open("r+b") as file:
        assert on_bricks.copy(on_bricks.gfid_of(file.fileno()), file.fileno(), 0, 1) is None
    for name in ("system.gluster.share/", "trusted.glusterfs.shared"):
        with pytest.raises(OSError, match=os.strerror(errno.EOPNOTSUPP)):
            os.setxattr(path, name, b"5 0")
