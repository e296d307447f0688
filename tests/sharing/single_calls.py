"""Calls that must do what they do on a local disk: see `promises`."""

import os
import stat

import pytest

from tests.differential.allowed import KEEP_SIZE, PUNCH_HOLE, ZERO_RANGE
from tests.integration.commands import wait_for

OWNER, MEMBER, GROUP = 4401, 4402, 4400


class Contents:
    @pytest.mark.parametrize("how", ["sendfile", "copy_file_range"])
    @pytest.mark.parametrize("after", ["open", "lock"])
    def test_a_copy_in_the_kernel_has_all_of_a_file_that_has_grown(self, start, how, after):
        a, b = start(0), start(1)
        for length in (1001, 4097, 200_000):
            a.write(name := str(length), "1" * 1000)
            fd = b.call("open", name, os.O_RDONLY)
            b.pread(fd)
            a.write(name, "2" * length)
            if after == "lock":
                b.lock("flock", fd, "LOCK_SH")
            else:
                fd = b.call("open", name, os.O_RDONLY)
            assert b.copy_in_kernel(fd, "copy", how) == "2" * length

    @pytest.mark.parametrize("flags", [0, os.O_APPEND], ids=["cached", "direct"])
    def test_a_copy_in_the_kernel_follows_a_file_that_shrinks_and_grows(self, start, flags):
        a, b = start(0), start(1)
        fd = b.call("open", "f", os.O_RDWR | os.O_CREAT | flags)
        for length in (900_000, 130_001, 350_001, 200_001, 0, 600_001, 50_000) * 2:
            a.call("truncate", "f", length)
            b.each([("lock", "flock", fd, "LOCK_SH"), ("call", "lseek", fd, 0, os.SEEK_SET)])
            assert len(b.copy_in_kernel(fd, "copy", "sendfile")) == length

    def test_a_copy_in_the_kernel_is_whole_after_the_client_has_noticed_the_growth(self, start):
        a, b = start(0), start(1)
        a.write("f", "a" * 100_000)
        fd = b.call("open", "f", os.O_RDONLY)
        a.call("truncate", "f", 8192)
        b.lock("flock", fd, "LOCK_SH")
        assert len(b.copy_in_kernel(fd, "copy", "sendfile")) == 8192
        a.write("f", "b" * 50_000)
        wait_for("the change", lambda: b.pread(fd, 1) == "b")
        b.lock("flock", fd, "LOCK_SH")
        assert len(b.copy_in_kernel(fd, "copy", "sendfile")) == 50_000 - 8192

    @pytest.mark.parametrize("call", [("pread", 1), ("pwrite", "y")], ids=["read", "synced write"])
    @pytest.mark.parametrize("closes", [False, True], ids=["open", "closed"])
    def test_a_call_that_overtakes_a_write_does_not_bring_the_old_length_back(self, start, call, closes):
        """A mapping of the file's end would die of SIGBUS."""
        a, end = start(0), 1 << 24
        for name in map(str, range(20)):
            fd, other = (a.call("open", name, os.O_RDWR | flag) for flag in (os.O_CREAT, os.O_DSYNC))
            a.call("ftruncate", fd, end // 2)
            a.call("posix_fadvise", other, 0, 0, os.POSIX_FADV_RANDOM)
            steps = [("pwrite", fd, "x", end - 5000), ("pwrite", fd, "x", end - 1), (call[0], other, call[1])]
            steps += [("call", "close", other), ("call", "close", fd)] if closes else []
            assert a.each([*steps, ("stat", name)])[-1]["size"] == end

    def test_a_reader_that_asks_for_nothing_else_sees_a_change(self, start):
        a, b = start(0), start(1)
        a.write("f", "a" * 200_000)
        fd = b.call("open", "f", os.O_RDONLY)
        for letter in "bc":
            b.pread(fd, 1)
            a.write("f", letter)
            wait_for("the change", lambda new=letter: b.pread(fd, 1) == new)

    def test_a_mapping_of_a_replaced_file_is_written(self, start):
        a = start(0)
        a.each([("write", "f", "old"), ("write", "next", "next")])
        fd = a.call("open", "f", os.O_RDONLY)
        a.call("rename", "next", "f")
        a.write_mapped(f"/proc/self/fd/{fd}", "new")
        assert (a.pread(fd), a.read("f")) == ("new", "next")

    def test_a_zeroed_range_reads_as_zeros(self, start):
        a, b = start(0), start(1)
        a.write("f", "x" * 20_000)
        a.fallocate("f", ZERO_RANGE | KEEP_SIZE, 1000, 9000)
        a.fallocate("f", ZERO_RANGE, 19_000, 5000)
        assert a.read("f") == b.read("f") == "x" * 1000 + "\0" * 9000 + "x" * 9000 + "\0" * 5000

    @pytest.mark.parametrize("flags", [0, os.O_DIRECT], ids=["cleared", "kept"])
    def test_the_odd_tail_of_a_direct_file_is_kept(self, start, flags):
        start(0).write_directly("f", 65_536, 1001, flags)
        assert start(1).read("f") == "x" * 66_537


class Attributes:
    def test_each_change_sets_its_times(self, start):
        a = start(0)
        a.each([("write", "f", "x" * 20_000), ("call", "link", "f", "second"), ("write", "other", "")])
        for change, times in [
            (("fallocate", "f", PUNCH_HOLE | KEEP_SIZE, 4096, 4096), ["mtime", "ctime"]),
            (("fallocate", "f", 0, 0, 30_000), ["mtime", "ctime"]),
            (("attribute", "f", "note"), ["ctime"]),
            (("call", "rename", "other", "second"), ["ctime"]),
        ]:
            before, _, after = a.each([("stat", "f"), change, ("stat", "f")])
            assert [name for name in ("mtime", "ctime") if after[name] > before[name]] == times, change

    @pytest.mark.parametrize("make", ["mknod", "mkdir"])
    def test_what_is_replaced_has_no_links(self, start, make):
        a = start(0)
        a.each([("call", make, name) for name in ("old", "new")])
        fd = a.call("open", "old", os.O_RDONLY)
        assert a.each([("call", "rename", "new", "old"), ("stat", fd)])[1]["nlink"] == 0

    def test_a_new_file_keeps_setuid_and_setgid(self, start):
        start(0).call("open", "f", os.O_CREAT, 0o6750)
        assert stat.S_IMODE(start(1).stat("f")["mode"]) == 0o6750

    def test_a_member_of_the_group_writes_to_a_setgid_file_which_loses_that_bit(self, start):
        a, member = start(0), start(1)
        a.each([("write", "f", "old"), ("call", "chown", "f", OWNER, GROUP), ("call", "chmod", "f", 0o2775)])
        member.become(MEMBER, GROUP)
        member.write("f", "new")
        assert (a.read("f"), stat.S_IMODE(a.stat("f")["mode"])) == ("new", 0o775)

    def test_a_reader_may_ask_for_appends(self, start):
        member = start(1)
        start(0).each([("write", "f", text := "x" * 200_000), ("call", "chmod", "f", 0o444)])
        member.become(MEMBER, GROUP)
        assert member.pread(member.call("open", "f", os.O_RDONLY | os.O_APPEND)) == text

    def test_an_open_has_the_right_that_another_machine_has_just_granted(self, start):
        """The kernel ignores new attributes that an invalidation overtakes, which can cost one try.
        A cache that kept the old mode would refuse both."""
        a, member = start(0), start(1)
        member.become(MEMBER, GROUP)
        refused = []
        for name in "fgh":
            a.each([("write", name, "old"), ("call", "chmod", name, 0o444)])
            member.read(name)
            a.call("chmod", name, 0o666)
            try:
                member.write(name, "new")
            except PermissionError:
                refused.append(name)
                member.write(name, "new")
            assert a.read(name) == "new"
        assert len(refused) <= 1

    def test_a_write_under_a_lock_drops_the_setuid_that_another_machine_has_set(self, start):
        a, member = start(0), start(1)
        fd = member.call("open", "f", os.O_CREAT | os.O_RDWR)
        member.become(MEMBER, GROUP)
        a.call("chmod", "f", 0o4755)
        member.each([("lock", "flock", fd, "LOCK_EX"), ("pwrite", fd, "new"), ("call", "close", fd)])
        assert (a.read("f"), stat.S_IMODE(a.stat("f")["mode"])) == ("new", 0o755)
