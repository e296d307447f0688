"""A client really dies in a change, on the default layout (afr-abandoned-writes.patch)."""

import os
from contextlib import ExitStack
from subprocess import PIPE, Popen

import pytest

from tests.integration.commands import run, wait_for
from tests.integration.default_stack import WITNESS, default_stack
from tests.integration.healing.interruptions import assert_all_have, interrupt_rename, no_heals, tree
from tests.integration.machines import address

pytestmark = [pytest.mark.lab, pytest.mark.thorough]
RENAMES = {"c/new": "d/moved", "a/new": "a/file", "b/new": "b/folder"}
BEFORE = {
    "a": {"a/new": b"new", "a/file": b"old"},
    "b": {"b/new": None, "b/new/file": b"new", "b/folder": None},
    "cd": {"c/new": b"new"},
}
AFTER = {"a": {"a/file": b"new"}, "b": {"b/folder": None, "b/folder/file": b"new"}, "cd": {"d/moved": b"new"}}
"""The contents of the folders that each rename changes."""


@pytest.fixture(scope="module")
def rig(tmp_path_factory):
    """A writer keeps its lock between two writes, however busy the machine is."""
    with default_stack(tmp_path_factory.mktemp("dead"), options={"cluster.post-op-delay-secs": "60"}) as rig:
        yield rig


@pytest.mark.parametrize(
    "missed", [(2, WITNESS), (2,), (1, 2)], ids=["one copy", "a copy and the witness", "the witness"]
)
def test_a_rename_that_has_reached_some_bricks_is_made_or_undone(rig, missed):
    pvc = rig.pvc()
    for folder in "abcd":
        (pvc.a / folder).mkdir()
    for name, contents in (entry for entries in BEFORE.values() for entry in entries.items()):
        (pvc.a / name).mkdir() if contents is None else (pvc.a / name).write_bytes(contents)
    with no_heals(rig):
        for source, target in RENAMES.items():
            interrupt_rename(pvc, source, target, missed, rig.a.crash)
            rig.await_bricks()
            (pvc.b / target).exists()
    found = tree(pvc.on(1))
    for folders, before in BEFORE.items():
        own = {name: contents for name, contents in found.items() if name[0] in folders and name[1:]}
        assert own in (before, AFTER[folders])
    assert_all_have(pvc, found)


@pytest.mark.parametrize(("away", "refusing"), [(WITNESS, 2), (2, WITNESS)], ids=["witness", "copy"])
def test_a_half_made_rename_keeps_a_file_that_a_brick_has_never_got(rig, away, refusing):
    """That brick votes in the target's folder, but not in the source's, where it is blamed."""
    pvc, renames = rig.pvc(), {"a/new": "b/moved", "c/new": "d/file"}
    for folder in "abcd":
        (pvc.a / folder).mkdir()
    (pvc.a / "d/file").write_bytes(b"old")
    with no_heals(rig):
        rig.leave(away)
        for source in renames:
            (pvc.a / source).write_text(source)
        rig.come_back(away)
        for source, target in renames.items():
            interrupt_rename(pvc, source, target, [refusing], rig.a.crash)
            rig.await_bricks()
            (pvc.b / target).exists()
    found = tree(pvc.b)
    for source, target in renames.items():
        assert source.encode() in (found.get(source), found.get(target))
    assert_all_have(pvc, found)


@pytest.mark.parametrize("lacks_old", [WITNESS, 1], ids=["linked target", "renamer without a vote"])
def test_a_half_made_rename_is_made_or_undone_if_two_bricks_each_lack_a_file(rig, lacks_old):
    """Only the first copy makes it. The second lacks the new file, so each folder has other voters."""
    pvc, renames = rig.pvc(), {"a/new": "b/file", "c/new": "d/file"}
    for folder in "abcd":
        (pvc.a / folder).mkdir()
    with no_heals(rig):
        rig.leave(lacks_old)
        for target in renames.values():
            (pvc.a / target).write_text("old")
            (pvc.a / f"{target}-link").hardlink_to(pvc.a / target)
        rig.come_back(lacks_old)
        rig.leave(2)
        for source in renames:
            (pvc.a / source).write_text("new")
        rig.come_back(2)
        for first_look, (source, target) in enumerate(renames.items()):
            interrupt_rename(pvc, source, target, [WITNESS], rig.a.crash)
            rig.await_bricks()
            assert not (pvc.on(2) / source).exists()
            (pvc.b / (source, target)[first_look]).exists()
    found = tree(pvc.b)
    for source, target in renames.items():
        assert (found.get(source), found.get(target)) in ((b"new", b"old"), (None, b"new"))
    assert_all_have(pvc, found)


def drop_packets(rig, *nodes):
    """Of client A to these nodes, and to no others."""
    rules = "".join(f"ip daddr {address(node)} drop; " for node in nodes)
    table = f"table ip test {{ chain out {{ type filter hook output priority 0; {rules} }}; }}"
    run("ip", "netns", "exec", rig.network(rig.a.number), "nft", "-f", "-", text=f"flush ruleset\n{table}")


def head(path):
    with path.open("rb") as file:
        return file.read(len("firstlast"))


def die_in_writes(pvc, names, away):
    """Client A's node fails, and its last writes have reached only the second copy. All its locks last.
    The nodes `away` leave before it is back."""
    rig = pvc.rig

    def write(text, node):
        for writer in writers:
            os.write(writer.stdin.fileno(), text)
        wait_for(
            "the writes arrive",
            lambda: all(text in head(pvc.on(node) / name) for name in names),
            120,
        )

    def has_no_unsent_bytes():
        return not run("ip", "netns", "exec", rig.network(rig.a.number), "ss", "-Ht", "state", "fin-wait-1")

    with ExitStack() as stack:
        commands = (["dd", f"of={pvc.a / name}", "bs=4k", "conv=notrunc", "status=none"] for name in names)
        writers = [stack.enter_context(Popen(command, stdin=PIPE)) for command in commands]
        write(b"first", 1)
        drop_packets(rig, 1, WITNESS)
        write(b"last", 2)
        drop_packets(rig, 1, 2, WITNESS)
        rig.a.kill()
        wait_for("its sockets have given up", has_no_unsent_bytes)
        drop_packets(rig)
        rig.leave(*away)
        has_spread = any(b"last" in head(pvc.on(1) / name) for name in names)
        rig.a.replace()
    assert not has_spread
    rig.await_bricks()


@pytest.mark.parametrize("away", [(), (WITNESS,)], ids=["all up", "witness away"])
def test_what_a_reader_got_of_a_last_write_outlasts_that_copy(rig, away):
    pvc, before = rig.pvc(), {"longer": b"", "overwritten": b"........."}
    for name, contents in before.items():
        (pvc.a / name).write_bytes(contents)
    with no_heals(rig):
        die_in_writes(pvc, before, away)
        seen = tree(pvc.b)
        if away:
            rig.come_back(*away)
        rig.leave(2)
        rig.b.forget()
        assert tree(pvc.b) == seen == dict.fromkeys(before, b"firstlast")
    assert_all_have(pvc, seen)


def test_a_lookup_leaves_a_large_file_to_the_heal(rig):
    pvc, size = rig.pvc(1 << 30), 200 << 20
    with (pvc.a / "large").open("wb") as file:
        file.truncate(size)
    with no_heals(rig):
        die_in_writes(pvc, ["large"], ())
        assert head(pvc.b / "large") == b"firstlast"
        assert head(pvc.on(1) / "large") == b"first\0\0\0\0"
    assert head(pvc.on(1) / "large") == b"firstlast"
