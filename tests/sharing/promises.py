"""The promises as tests. A module that inherits them has the fixture `start`: `start(0)` and `start(1)` give
a `Remote` on one of two machines, in an empty folder that they share."""

import errno
import os
import stat
from itertools import zip_longest

import pytest

from tests.sharing.folders import Folders
from tests.sharing.programs import LINE, lines_of
from tests.sharing.remote import together
from tests.sharing.single_calls import Attributes, Contents
from tests.tries import await_fresh

SIZES = pytest.mark.parametrize("size", [10, 200_000], ids=["small", "large"])
"""A small file comes with the answer to a lookup, and has a cache of its own."""
KINDS = pytest.mark.parametrize("kind", ["fcntl", "flock"])
FUTURE = 2_500_000_000
"""A date in 2049."""


class CloseToOpen:
    def test_an_upload_continues_on_the_other_machine(self, start):
        a, b = start(0), start(1)
        a.write("upload", "")
        whole = ""
        for number, (side, other) in enumerate([(a, b), (b, a)] * 5):
            part = str(number) * 30_000
            other.stat("upload")  # its caches then have the old length
            assert side.resume_upload("upload", part) == len(whole)
            whole += part
        assert a.read("upload") == b.read("upload") == whole

    @SIZES
    def test_an_open_sees_new_contents_of_the_same_length_and_date(self, start, size):
        a, b = start(0), start(1)
        for letter in "abcdef":
            a.write("f", letter * size, FUTURE)
            assert b.read("f") == letter * size

    def test_an_open_sees_the_attributes(self, start):
        a, b = start(0), start(1)
        a.write("f", "long text")
        for length, mode in enumerate((0o600, 0o640, 0o604)):
            b.stat("f")
            a.call("chmod", "f", mode)
            a.call("truncate", "f", length)
            found = b.stat(b.call("open", "f", os.O_RDONLY))
            assert (found["size"], stat.S_IMODE(found["mode"])) == (length, mode)

    @pytest.mark.parametrize("old_file", ["deleted", "renamed", "linked"])
    def test_an_open_gets_the_file_that_now_has_the_name(self, start, old_file):
        a, b = start(0), start(1)
        a.write("f", "0")
        for number in range(1, 8):
            b.read("f")
            if old_file != "deleted":
                a.call("rename" if old_file == "renamed" else "link", "f", f"old-{number}")
            if old_file == "linked":
                b.stat(f"old-{number}")
            a.write(f"new-{number}", str(number))
            a.call("rename", f"new-{number}", "f")
            assert b.read("f") == str(number)

    def test_an_open_sees_that_a_name_has_come_or_gone(self, start):
        a, b = start(0), start(1)
        for _ in range(5):
            with pytest.raises(FileNotFoundError):
                b.read("f")
            a.write("f", "here")
            assert b.read("f") == "here"
            a.call("unlink", "f")

    def test_an_exclusive_create_sees_that_a_name_has_gone(self, start):
        a, b = start(0), start(1)
        for name in "fgh":
            a.write(name, "")
            a.call("link", name, f"{name}-too")
            for one in (name, f"{name}-too"):  # the kernel caches only the first
                b.stat(one)
            for one in (f"{name}-too", name):
                a.call("unlink", one)
                b.call("open", one, os.O_CREAT | os.O_EXCL)

    def test_a_file_that_is_replaced_all_the_time_can_always_be_read(self, start):
        a, b = start(0), start(1)
        a.write("f", "")
        _, seen = together((a, "replace_often", "f", 150), (b, "read_until", "f", "000149"))
        assert seen == sorted(seen)

    @SIZES
    def test_a_reader_that_keeps_the_file_open_sees_a_change_that_no_date_shows(self, start, size):
        a, b = start(0), start(1)
        a.write("f", "a" * size, FUTURE)
        fd = b.call("open", "f", os.O_RDONLY)
        for letter in "bc":
            b.pread(fd)
            a.write("f", letter * size, FUTURE)
            await_fresh("the change", lambda new=letter: b.stat("f") and b.pread(fd) == new * size)

    def test_a_write_dates_a_file_from_the_future_anew(self, start):
        a = start(0)
        a.write("f", "old", FUTURE)
        a.write("f", "new")
        assert start(1).stat("f")["mtime"] < FUTURE


class Locks:
    @KINDS
    @pytest.mark.parametrize("keep_open", [True, False], ids=["unlock", "close"])
    def test_a_counter_under_a_lock_loses_no_step(self, start, kind, keep_open):
        counters = [start(machine) for machine in (0, 1, 0, 1)]
        counters[0].write("counter", "0")
        together(*((one, "count", kind, "counter", 30, keep_open) for one in counters))
        assert counters[1].read("counter") == "120"

    @KINDS
    @SIZES
    def test_a_lock_shows_what_the_last_holder_wrote(self, start, kind, size):
        sides = [start(0), start(1)]
        sides[0].write("f", "-" * size)
        fds = [side.call("open", "f", os.O_RDWR) for side in sides]
        text = "-" * size
        for number in range(8):
            side, fd = sides[number % 2], fds[number % 2]
            side.lock(kind, fd, "LOCK_EX")
            assert side.pread(fd) == text
            text = str(number) * (size + number // 3)
            side.pwrite(fd, text)
            side.lock(kind, fd, "LOCK_UN")

    def test_a_lock_file_that_its_holder_deletes_has_one_holder(self, start):
        holders = [(start(number % 2), "hold_lock_file", str(number), 25) for number in range(4)]
        assert together(*holders) == [0, 0, 0, 0]

    def test_sqlite_keeps_the_commits_of_both_machines(self, start):
        a, b = start(0), start(1)
        together((a, "commit_rows", "db", "a", 30), (b, "commit_rows", "db", "b", 30))
        for side in (a, b):
            assert side.query("db", "select count(distinct who || number) from rows") == [[60]]
            assert side.query("db", "pragma integrity_check") == [["ok"]]

    def test_sqlite_has_its_write_ahead_log_on_one_machine(self, start):
        one, other = start(0), start(0)
        assert one.query("db", "pragma journal_mode=wal") == [["wal"]]
        together((one, "commit_rows", "db", "a", 30), (other, "commit_rows", "db", "b", 30))
        assert start(1).query("db", "select count(*) from rows") == [[60]]


def wrong_lines(text, log):
    """The first few, because pytest would print both texts whole."""
    return [pair for pair in zip_longest(text.split("\n"), log.split("\n")) if pair[0] != pair[1]][:2]


class Appends:
    @pytest.mark.parametrize("opened", ["before", "after"])
    def test_all_appends_are_kept_and_readers_see_only_those(self, start, opened):
        """A reader that opens the log before the first appends uses the page cache."""
        a, b, lines = start(0), start(1), 200
        a.write("log", "")
        first_appends = (a, "append", "log", "A", 1, "open"), (b, "append", "log", "B", 1, "open")
        if opened == "after":
            together(*first_appends)
        readers = [start(machine) for machine in (0, 1, 0, 1)]
        length = 2 * (lines + 1) * LINE
        follows = [(one, "follow", one.call("open", "log", os.O_RDONLY), length) for one in readers]
        if opened == "before":
            together(*first_appends)
        *seen, _, _ = together(
            *follows, (a, "append", "log", "a", lines, "open"), (b, "append", "log", "b", lines, "reopen")
        )
        log = a.read("log")
        wanted = lines_of("A", 1) + lines_of("B", 1) + lines_of("a", lines) + lines_of("b", lines)
        assert sorted(log.splitlines()) == sorted(wanted)
        assert [wrong_lines(text, log) for text in (*seen, b.read("log"))] == [[]] * 5

    def test_a_reader_follows_the_appends_of_its_own_machine(self, start):
        writer, reader = start(0), start(0)
        writer.write("log", "")
        fd = reader.call("open", "log", os.O_RDONLY)
        seen, _ = together((reader, "follow", fd, 200 * LINE), (writer, "append", "log", "a", 200, "open"))
        assert seen.splitlines() == lines_of("a", 200)

    def test_a_descriptor_can_begin_to_append_later(self, start):
        a, b = start(0), start(1)
        a.write("log", "")
        together((a, "append", "log", "a", 20, "fcntl"), (b, "append", "log", "b", 20, "fcntl"))
        assert sorted(a.read("log").splitlines()) == sorted(lines_of("a", 20) + lines_of("b", 20))

    def test_a_mapping_of_a_file_that_is_open_for_appends_is_written_in_place(self, start):
        a = start(0)
        a.write("f", "old text")
        a.write_mapped("f", "new")
        assert start(1).read("f") == "new text"


def assert_many_readers_follow_logs(start, call, logs, local_lines=100):
    """Many answers carry its length, and they arrive in any order."""
    a, b, lines = start(0), start(1), 100
    readers, meddlers = [start(1) for _ in range(6)], [start(1), start(1)]
    for number in range(logs):
        name, length, asks_size = f"log-{number}", (lines + local_lines) * LINE, number % 2
        a.write(name, "")
        follows = [
            (reader, "follow", reader.call("open", name, os.O_RDONLY), length, asks_size)
            for reader in readers
        ]
        seen = together(
            *follows,
            *((meddler, "meddle", name, length, call) for meddler in meddlers),
            (a, "append", name, "a", lines, "open"),
            (b, "append", name, "b", local_lines, "reopen"),
        )[: len(readers)]
        log = a.read(name)
        assert [wrong_lines(text, log) for text in seen] == [[]] * len(readers)


class BusyLogs:
    def test_many_readers_of_one_machine_follow_a_log(self, start):
        assert_many_readers_follow_logs(start, "chmod", logs=4)

    def test_the_longest_promised_append_lands_in_one_piece(self, start):
        a, b, size = start(0), start(1), 1020 * 1024
        a.write("log", "")
        together((a, "append_blocks", "log", "a", size, 6), (b, "append_blocks", "log", "b", size, 6))
        assert sorted(a.letters_of_blocks("log", size)) == ["a"] * 6 + ["b"] * 6


class OpenFiles:
    @pytest.mark.parametrize("machine", [0, 1], ids=["here", "elsewhere"])
    @pytest.mark.parametrize("how", ["deleted", "replaced"])
    def test_an_open_file_lives_until_it_is_closed(self, start, machine, how):
        user, other, text = start(0), start(machine), "x" * 200_000
        for name in "fghi":  # on both replica sets
            other.write(name, text)
            fd = user.call("open", name, os.O_RDWR)
            other.write("new", "new")
            other.call(*(("unlink", name) if how == "deleted" else ("rename", "new", name)))
            assert user.pread(fd) == text
            user.lock("flock", fd, "LOCK_EX")
            user.pwrite(fd, "y", len(text))
            user.call("fchmod", fd, 0o604)
            user.call("utime", fd)
            assert user.attribute(fd, "kept") == "kept"
            user.call("fsync", fd)
            found = user.stat(fd)
            assert (found["size"], stat.S_IMODE(found["mode"]), found["nlink"]) == (len(text) + 1, 0o604, 0)
            assert user.read(f"/proc/self/fd/{fd}") == f"{text}y"
            user.call("ftruncate", fd, 1)
            assert user.pread(fd) == "x"
            user.call("close", fd)


class Names:
    def test_fresh_bytes_are_no_hole(self, start):
        a, offset = start(0), 1 << 20
        for number in range(20):
            assert a.data_and_hole(f"f{number}", offset) == [offset, offset + 8 * 4096]

    def test_a_file_takes_a_thousand_names_and_still_an_attribute(self, start):
        a, b = start(0), start(1)
        a.write("f", "old")
        a.link_often("f", 1000)
        assert a.attribute("f", "v" * 2000) == "v" * 2000
        b.write("f-999", "new")
        assert (a.read("f"), b.stat("f")["nlink"]) == ("new", 1001)

    def test_a_rename_can_refuse_to_replace(self, start):
        a = start(0)
        for name in "fg":
            a.write(name, name)
        with pytest.raises(FileExistsError):
            a.rename2("f", "g")
        with pytest.raises(OSError, match="f to g") as exchange:
            a.rename2("f", "g", 2)
        assert exchange.value.errno == errno.EINVAL
        a.rename2("f", "h")
        assert (sorted(a.call("listdir")), a.read("g"), a.read("h")) == (["g", "h"], "g", "f")

    @pytest.mark.parametrize("ways", ["rename rename", "rename create", "folder folder"])
    def test_one_of_two_machines_gets_a_free_name(self, start, ways):
        a, b, names = start(0), start(1), [f"n{number}" for number in range(30)]
        first, second = ways.split()
        won = together((a, "claim_names", "a", names, first), (b, "claim_names", "b", names, second))
        assert sorted(won[0] + won[1]) == sorted(names)
        listed = a.call("listdir")
        assert sorted(name for name in listed if name in names) == sorted(names)
        assert [name for name in names if f"a-{name}" not in listed] == won[0]
        if first != "folder":
            assert [name for name in names if b.read(name) == "a"] == won[0]


class Promises(CloseToOpen, Locks, Appends, OpenFiles, Names, Folders, Contents, Attributes):
    pass
