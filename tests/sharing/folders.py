"""The promises about folders and paths: see `promises`."""

import os
import stat

import pytest

ROUNDS = range(4)
"""The other machine's cache has a name for a second, which a busy machine can miss."""


def staged(a, b, number):
    """Makes `staging`, with a file of each machine, and renames it on the first. Returns its new name."""
    a.each([("call", "makedirs", "staging/parts"), ("write", "staging/parts/a", "a")])
    b.each([("call", "listdir", "staging"), ("write", "staging/parts/b", "b"), ("read", "staging/parts/a")])
    a.call("rename", "staging", f"step-{number}")
    return f"step-{number}"


class Folders:
    @pytest.mark.parametrize(
        "clean_up",
        [("remove_if_there", "staging"), ("unlink_at_once", ["staging/parts/a", "staging/parts/b"] * 4)],
        ids=["tree", "threads"],
    )
    def test_a_clean_up_leaves_a_renamed_folder_alone(self, start, clean_up):
        a, b = start(0), start(1)
        for number in ROUNDS:
            finished = staged(a, b, number)
            b.each([clean_up])
            assert sorted(a.call("listdir", f"{finished}/parts")) == ["a", "b"]

    def test_no_call_gets_through_the_old_name_of_a_folder(self, start):
        a, b = start(0), start(1)
        old, new = "staging/parts/a", "staging/parts/new"
        calls = [
            ("chdir", "staging"),
            ("stat", old),
            ("listdir", "staging"),
            ("open", old, os.O_WRONLY | os.O_TRUNC),
            ("open", new, os.O_CREAT),
            ("mkdir", new),
            ("symlink", "a", new),
            ("link", old, "linked"),
            ("rename", old, "moved"),
            ("truncate", old, 0),
            ("chmod", "staging/parts", 0),
        ]
        for number, call in enumerate(calls):
            staged(a, b, number)
            with pytest.raises(FileNotFoundError):
                b.call(*call)

    def test_chdir_misses_the_old_name_while_its_machine_renames_a_sibling(self, start):
        a, b, neighbour = start(0), start(1), start(1)
        neighbour.begin("rename_until_it_exists", "sibling", "end")
        for number in range(20):
            a.call("mkdir", f"old-{number}")
            b.stat(f"old-{number}")
            a.call("rename", f"old-{number}", f"kept-{number}")
            with pytest.raises(FileNotFoundError):
                b.call("chdir", f"old-{number}")
        a.write("end", "")
        assert neighbour.end() > 0

    def test_a_path_leads_to_the_folder_that_now_has_the_name(self, start):
        a, b = start(0), start(1)
        for number in ROUNDS:
            staged(a, b, number)
            a.each([("call", "makedirs", "staging/parts"), ("write", "staging/parts/a", "next")])
            if number % 2:
                assert b.read("staging/parts/a") == "next"
            assert b.call("listdir", "staging/parts") == ["a"]
            a.call("rename", "staging", f"next-{number}")

    def test_a_working_directory_and_a_descriptor_follow_their_folder(self, start):
        a, inside, holder = start(0), start(1), start(1)
        a.call("mkdir", "0")
        inside.call("chdir", "0")
        fd = holder.call("open", "0", os.O_RDONLY)
        for number in ROUNDS:
            holder.stat(str(number))
            a.call("rename", str(number), str(number + 1))
            inside.write(f"f{number}", "")
            holder.call("fchmod", fd, 0o750)
            assert len(holder.call("listdir", fd)) == len(a.call("listdir", str(number + 1))) == number + 1

    def test_a_folder_can_move_below_its_former_subfolder(self, start):
        a, b = start(0), start(1)
        a.call("makedirs", "outer/inner")
        b.call("open", "outer/inner", os.O_RDONLY)  # keeps both in its caches
        a.each([("call", "rename", "outer/inner", "top"), ("call", "rename", "outer", "top/below")])
        assert b.call("listdir", "top/below") == []
        b.each([("call", "rmdir", "top/below"), ("call", "rmdir", "top")])
        assert a.call("listdir") == []

    def test_all_names_are_current_after_a_lock(self, start):
        a, b = start(0), start(1)
        fd = b.call("open", "lock", os.O_CREAT | os.O_RDWR)
        names = ("file", "folder", "link")
        for number in ROUNDS:
            a.each([("write", "file", ""), ("call", "mkdir", "folder"), ("call", "symlink", "file", "link")])
            assert all(b.each([("exists", name) for name in names]))
            a.each([("call", "rename", name, f"{name}-{number}") for name in names])
            assert not any(b.each([("lock", "flock", fd, "LOCK_EX"), *(("exists", name) for name in names)]))

    def test_an_opendir_sees_the_attributes(self, start):
        a, b = start(0), start(1)
        a.call("mkdir", "folder")
        for mode in (0o700, 0o750, 0o705):
            b.stat("folder")
            a.call("chmod", "folder", mode)
            assert stat.S_IMODE(b.stat(b.call("open", "folder", os.O_RDONLY))["mode"]) == mode

    def test_a_truncate_leaves_a_renamed_file_alone(self, start):
        a, b = start(0), start(1)
        for number in ROUNDS:
            b.write("log", "lines")
            a.each([("call", "rename", "log", f"log.{number}"), ("write", "log", "new")])
            b.call("truncate", "log", 0)
            assert (a.read(f"log.{number}"), a.read("log")) == ("lines", "")
