"""The checker refuses wrong histories, whatever the table allows."""

from dataclasses import replace

import pytest

from lab.paths import CHECKOUT
from tests.overlap.allowed import ALLOWED
from tests.overlap.calls import Call
from tests.overlap.checker import checker

OPEN = Call("open", "/f", flag="O_CREAT", inode=1)
READ_LOCK = Call("lock", family="fcntl", mode="shared")


@pytest.mark.parametrize("key", ALLOWED)
def test_an_allowed_difference_is_in_the_manual(key):
    assert ALLOWED[key] in " ".join((CHECKOUT / "docs/sharing.md").read_text().split())


@pytest.mark.tools
@pytest.mark.parametrize(
    ("first", "second", "right", "wrong"),
    [
        (READ_LOCK, replace(READ_LOCK, mode="exclusive"), "EAGAIN", "ok"),
        (READ_LOCK, replace(READ_LOCK, waits=True), "ok", "blocked"),
        (Call("rename", "/f", "/g"), replace(OPEN, flag=""), "ENOENT", "ok"),
        (Call("rename", "/a", "/b"), Call("chdir", "/a"), "ENOENT", "ok"),
        (Call("unlink", "/f"), Call("unlink", "/f"), "ENOENT", "ok"),
    ],
)
def test_only_the_right_result_fits(first, second, right, wrong):
    turns = [(0, Call("mkdir", "/a")), (0, OPEN), (1, OPEN), (0, first), (1, second)]
    *before, last = (
        replace(call, process=side, machine=side, begin=2 * turn, end=2 * turn + 1, result="ok")
        for turn, (side, call) in enumerate(turns)
    )
    with checker() as check:
        assert check([*before, replace(last, result=right)], ALLOWED).fits
        assert check([*before, misfit := replace(last, result=wrong)], ALLOWED).misfit == misfit


def in_turn(*calls):
    return [
        replace(call, process=call.machine, begin=2 * turn, end=2 * turn + 1, result="ok")
        for turn, call in enumerate(calls)
    ]


SAVE = [replace(OPEN, path="/h", inode=2), Call("rename", "/h", "/f")]


@pytest.mark.tools
@pytest.mark.parametrize(("names", "fits"), [("f", True), ("hf", True), ("h", False), ("ff", False)])
def test_a_listing_beside_a_save_has_the_file_once(names, fits):
    listing = Call("list", process=1, machine=1, begin=2, end=9, result="ok", names=names)
    with checker() as check:
        assert check([*in_turn(OPEN, *SAVE), listing], ALLOWED).fits == fits


@pytest.mark.tools
@pytest.mark.parametrize(("flag", "fits"), [("O_CREAT", True), ("O_EXCL", False)])
def test_a_lock_file_ends_an_old_stat(flag, fits):
    others = [Call("open", "/l", flag=flag, machine=1, inode=3), Call("stat", "/f", machine=1, inode=1)]
    with checker() as check:
        assert check(in_turn(OPEN, *SAVE, *others), ALLOWED).fits == fits


@pytest.mark.tools
@pytest.mark.parametrize(("returns", "fits"), [(9, True), (5, False)])
def test_the_renaming_machine_knows_the_old_name_until_the_rename_returns(returns, fits):
    calls = [
        Call("mkdir", "/a", begin=0, end=1, result="ok"),
        Call("rename", "/a", "/b", begin=2, end=returns, result="ok"),
        Call("chdir", "/a", process=1, machine=1, begin=3, end=4, result="ENOENT"),
        Call("chdir", "/a", process=2, begin=6, end=7, result="ok"),
    ]
    with checker() as check:
        assert check(calls, ALLOWED).fits == fits


def remote_rename(path, target, result, begin, flag=""):
    return Call("rename", path, target, flag, process=1, machine=1, begin=begin, end=30, result=result)


NOREPLACE = "RENAME_NOREPLACE"
MOVE = Call("rename", "/b", "/a/c", begin=10, end=20, result="ok")
RENAME = replace(MOVE, target="/c")
VISIT = Call("chdir", "/b", process=3, machine=1, begin=8, end=9, result="ok")


@pytest.mark.tools
@pytest.mark.parametrize(
    ("calls", "fits"),
    [
        ([RENAME, remote_rename("/b", "/c", "ok", 15)], True),
        ([RENAME, remote_rename("/b", "/c", "ok", 25)], False),
        ([replace(RENAME, flag=NOREPLACE), remote_rename("/b", "/c", "ok", 15, NOREPLACE)], False),
        ([MOVE, remote_rename("/b", "/a/c", "ok", 15)], False),
        ([VISIT, MOVE, remote_rename("/a/c", "/d", "ESTALE", 25)], True),
        ([MOVE, remote_rename("/a/c", "/d", "ESTALE", 25)], False),
        ([VISIT, RENAME, remote_rename("/c", "/a/d", "ESTALE", 25)], False),
        ([replace(MOVE, result="ENOENT"), remote_rename("/b/d", "/a", "ESTALE", 15)], False),
    ],
)
def test_the_allowances_for_renamed_folders_are_narrow(calls, fits):
    paths = enumerate(["/a", "/b", "/b/d"])
    setup = [Call("mkdir", path, begin=2 * turn, end=2 * turn + 1, result="ok") for turn, path in paths]
    with checker() as check:
        assert check(setup + calls, ALLOWED).fits == fits
