"""Calls that random sequences on a healthy volume cannot judge: they need a lease, a race or a fault."""

import errno
import itertools
import os
import stat

import pytest
from gluster_sidecar.claims.store.meter import NAME_BYTES, Meter
from gluster_sidecar.contract.claims import DATA, FOLDER, directory
from gluster_sidecar.storage_node.daemon.blame import COUNTERS

from tests.differential.strategies import ACCESS_ACL, acl
from tests.integration.bare import remount, whole_sets, with_witnesses
from tests.integration.claims.provisioned import MIB, A, B, claims_on, mount_for
from tests.integration.commands import wait_for
from tests.integration.healing.interruptions import outcome
from tests.integration.sharing.pools import CLIENTS
from tests.sharing import remote
from tests.sharing.single_calls import GROUP, MEMBER, Attributes

pytestmark = pytest.mark.lab
NODES = (1, 2, 3, 4)
SIZE = 16 * MIB


@pytest.fixture(scope="module")
def claims(tmp_path_factory):
    with claims_on(tmp_path_factory.mktemp("results"), "2x2", {"cluster.self-heal-daemon": "off"}) as made:
        yield made


@pytest.fixture
def claim(claims):
    return claims.new(SIZE)


@pytest.fixture
def start(claims, claim):
    """Applications in a claim with the mount option `acl`."""
    enter = [claims.pool.enter(client) for client in CLIENTS]
    with remote.applications(enter, claims.inside(claim)) as start:
        yield start


class TestWithAcls(Attributes):
    def test_a_private_folder_stays_closed_after_its_owner_has_used_it(self, start):
        owner, stranger = start(0), start(0)
        stranger.become(MEMBER, GROUP)
        owner.each(
            [("call", "mkdir", "private", 0o700), ("write", "private/f", "mine"), ("read", "private/f")]
        )
        with pytest.raises(PermissionError):
            stranger.read("private/f")

    def test_an_acl_of_three_entries_becomes_the_mode(self, claims, claim):
        (file := claims.path(claim) / "f").touch(0o644)
        file.stat()
        os.setxattr(file, ACCESS_ACL, bytes.fromhex(acl(0o750)))
        assert claims.pool.shell(A, f"stat -c %a {claims.inside(claim)}/f") == "750\n"
        with pytest.raises(OSError, match="No data"):
            os.getxattr(file, ACCESS_ACL)
        assert stat.S_IMODE((claims.path(claim, B) / "f").stat().st_mode) == 0o750


@pytest.mark.parametrize("machine", [0, 1], ids=["here", "elsewhere"])
def test_a_closed_file_is_not_locked_although_its_release_is_late(start, machine):
    holder, successor = start(0), start(machine)
    for name in "fgh":
        held = holder.call("open", name, os.O_CREAT | os.O_RDWR)
        wanted = successor.call("open", name, os.O_RDWR)
        holder.try_flock(held)
        with pytest.raises(BlockingIOError):
            successor.try_flock(wanted)
        holder.close_with_late_release(held, 0.1)
        successor.try_flock(wanted)


def test_a_lock_stays_while_another_descriptor_of_its_file_is_open(start):
    holder, rival = start(0), start(1)
    held = holder.call("open", "f", os.O_CREAT | os.O_RDWR)
    holder.try_flock(held)
    holder.call("close", holder.call("dup", held))
    with pytest.raises(BlockingIOError):
        rival.try_flock(rival.call("open", "f", os.O_RDWR))


@pytest.mark.thorough
def test_an_unlock_after_a_failed_write_reports_it_and_frees_the_lock(claims, start):
    holder, successor = start(0), start(1)
    held = holder.call("open", "f", os.O_CREAT | os.O_RDWR)
    holder.try_flock(held)

    def errno_of_unlock():
        holder.each([("try_flock", held), ("pwrite", held, "x" * 65_536, holder.stat(held)["size"])])
        try:
            return holder.lock("flock", held, "LOCK_UN")
        except OSError as error:
            return error.errno

    for node in NODES:
        claims.pool.shell(node, "fallocate -l $(($(df --output=avail /data | tail -1) - 256))K /data/full")
    wait_for("the bricks are full", lambda: errno_of_unlock() == errno.ENOSPC)
    for node in NODES:
        claims.pool.shell(node, "rm /data/full")
    try:
        successor.try_flock(successor.call("open", "f", os.O_RDWR))
        with pytest.raises(OSError, match="No space"):
            holder.call("close", held)
    finally:
        probe = [("mkdir", "room"), ("rmdir", "room"), *(("write", str(number)) for number in range(8))]
        wait_for("the bricks have room", lambda: set(successor.repeat(probe, 6)) == {"done"})


@pytest.mark.parametrize("is_listed", [False, True])
def test_a_file_has_its_own_times_although_the_bricks_know_another_by_its_name(claims, claim, is_listed):
    """As after a request that a rename has overtaken. DHT puts rsync's temporary name on the same set."""
    for name, date in (("f", 1000), (".f.new", 2000)):
        (claims.path(claim) / name).touch()
        os.utime(claims.path(claim) / name, (date, date))
    for node in with_witnesses(*NODES):
        for copy in claims.pool.files(node).glob(f"data/brick/{directory(claim.id)}/.f.new"):
            copy.rename(copy.with_name("f"))
    if is_listed:
        assert os.listdir(claims.path(claim, B)) == ["f"]
    assert (claims.path(claim, B) / "f").stat().st_mtime == 2000


def split(claims, path, marks):
    """Makes the bricks of a file blame each other, and returns its copies."""
    copies, nodes = [], whole_sets(claims.pool, NODES)
    size = len(nodes) // 2
    for index, node in enumerate(nodes):
        if (copy := claims.pool.files(node) / "data/brick" / path).exists():
            for other in {*range(first := index - index % size, first + size)} - {index}:
                os.setxattr(copy, f"trusted.afr.data-client-{other}", COUNTERS.pack(*marks))
            copies.append(copy)
    return copies


@pytest.mark.parametrize("known_by", ["ls -l /m", "stat /m/split"])
def test_a_file_in_split_brain_does_not_read_as_empty(claims, known_by):
    claims.pool.shell(A, "rm -f /m/split; touch /m/split")
    split(claims, "split", (1, 0, 0))[1].write_text("only the second copy has this")
    remount(claims.pool, B, bricks=len(NODES))
    claims.pool.shell(B, f"{known_by} || true")
    with pytest.raises(OSError, match="Input/output error"):
        os.close(os.open(claims.pool.files(B) / "m/split", os.O_RDONLY))


@pytest.mark.thorough
def test_a_meter_in_split_brain_keeps_the_limit_and_is_recreated(claims, claim):
    copy, *_ = split(claims, f"{FOLDER}/{claim.id}/meter", (0, 1, 0))
    former = os.getxattr(copy, "trusted.gfid")
    mount_for(claims.pool, A, FOLDER, "/controller", claims.bricks, ("acl",))  # marks by hand recall no cache
    with (claims.path(claim) / "f").open("wb", 0) as file:

        def is_refused():
            """Slowly, so that the client tries to report in between."""
            assert file.tell() <= SIZE
            try:
                file.write(b"x" * MIB)
            except OSError as error:
                return error.errno == errno.EDQUOT
            return False

        wait_for("the claim is full", is_refused)
        used = file.tell() + NAME_BYTES
    meter = Meter(claims.provisioner.store.folder(claim.id))
    wait_for("the usage is known", lambda: claims.recount().get(claim.id) == used, 60)
    assert meter.terms().limit == SIZE
    assert os.getxattr(copy, "trusted.gfid") != former


@pytest.mark.thorough
def test_with_acls_a_file_that_avoids_a_full_set_has_its_contents(claims, claim):
    """It leaves a link file on the set of its name, which must not get the file's mode."""
    for node in NODES[:2]:
        claims.pool.shell(node, "fallocate -l $(($(df --output=avail /data | tail -1) - 50000))K /data/full")
    claims.mount(A)  # a new client asks for the free space at once
    names = [f"f{number}" for number in range(20)]
    for name in names:
        (claims.path(claim) / name).write_text(name)
    on_full_set = (claims.pool.files(1) / "data/brick" / directory(claim.id)).iterdir()
    assert 0 in [file.stat().st_size for file in on_full_set]
    assert [(claims.path(claim, B) / name).read_text() for name in names] == names
    for node in NODES[:2]:
        claims.pool.shell(node, "rm /data/full")


@pytest.mark.thorough
def test_a_file_on_a_full_disk_is_renamed_across_sets(claims, claim):
    """The rename fails unless the file gets its mark."""
    (file := claims.path(claim) / "f").write_text("text")
    stored = claims.provisioner.store.folder(claim.id) / DATA / "f"
    nodes = NODES[:2] if b"-replicate-0>" in os.getxattr(stored, "trusted.glusterfs.pathinfo") else NODES[2:]
    claims.pool.gluster(1, "volume", "set", "data", "storage.reserve", "10")  # ext4 keeps 1 % of a small disk
    try:
        for node in nodes:
            claims.pool.shell(node, "fallocate -l $(($(stat -f -c '(%f-%b/12)*%S' /data))) /data/full")
        wait_for("the disks are full", lambda: outcome(os.setxattr, file, "user.try", b"") == "ENOSPC", 60)
        for number in range(12):
            file = file.rename(file.with_name(str(number)))
    finally:
        for node in nodes:
            claims.pool.shell(node, "rm -f /data/full")
        claims.pool.gluster(1, "volume", "set", "data", "storage.reserve", "1")
    wait_for("they have room", lambda: not outcome(os.setxattr, file, "user.try", b""), 60)
    assert os.listdir(claims.path(claim, B)) == [file.name]


def fill_attributes(file, prefix):
    for number in itertools.count():
        if outcome(os.setxattr, file, f"{prefix}.{number}", b"x" * 40):
            return


@pytest.mark.parametrize(("is_reserve_used", "expected"), [(False, {None}), (True, {None, "ENOSPC"})])
def test_a_rename_across_sets_fails_only_without_room_for_its_mark(claims, claim, is_reserve_used, expected):
    """Without the mark, a power cut could leave both names. The records of names make way for it."""
    (file := claims.path(claim) / ("f" * 255)).touch()
    fill_attributes(file, "user")
    for node in with_witnesses(*NODES) if is_reserve_used else ():
        fill_attributes(claims.pool.files(node) / "data/brick" / directory(claim.id) / file.name, "trusted")
    results = set()
    for target in (file.with_name(f"{number:0255}") for number in range(20)):
        results.add(error := outcome(os.rename, file, target))
        file = file if error else target
    assert results == expected
    assert os.listdir(claims.path(claim, B)) == [file.name]


@pytest.mark.parametrize("mode", ["3775", "1000"])
def test_the_chmod_command_reports_a_reserved_mode(claims, claim, mode):
    """It takes EOPNOTSUPP for success."""
    script = f"cd {claims.inside(claim)}; touch f; chmod 640 f; chmod {mode} f || echo refused; stat -c %a f"
    assert claims.pool.shell(CLIENTS[0], script).split() == ["refused", "640"]


def test_cached_contents_are_never_shorter_than_the_length_that_a_brick_reports(claims, claim, start):
    """Bytes added behind a brick's back are an append that has not yet changed the version or the times."""
    writer, reader, text = start(0), start(1), "x"
    writer.write("growing", text)
    for _ in range(4):
        assert reader.pread(reader.call("open", "growing", os.O_RDWR)) == text
        for node in NODES:
            claims.pool.shell(node, "for copy in $(find /data -name growing); do printf x >> $copy; done")
        text += "x"


@pytest.mark.thorough
def test_an_acl_applies_to_a_file_with_the_mode_of_a_link_file(tmp_path):
    """Only a volume of one replica set allows that mode."""
    with claims_on(tmp_path, "1x3") as claims:
        claim = claims.new(SIZE)
        (file := claims.path(claim) / "f").touch()
        file.chmod(stat.S_ISVTX)
        os.setxattr(file, ACCESS_ACL, bytes.fromhex(acl(0o750)))
        assert stat.S_IMODE((claims.path(claim, B) / "f").stat().st_mode) == 0o1750
