"""From the series to commits and back, with git and a source of one file."""

import os

import pytest

from lab.errors import LabError
from lab.glusterfs import series
from lab.glusterfs.worktree import Worktree
from lab.tools import cache

HEADER = "Description: {}: change it\nOrigin: vendor\nForwarded: no\nTest: none\nUntested: all"


def patch(name, old, new):
    diff = f"--- a/a.c\n+++ b/a.c\n@@ -1,3 +1,3 @@\n first\n-{old}\n+{new}\n last\n"
    return series.Patch(f"{name}.patch", HEADER.format(name), diff)


@pytest.fixture
def source(tmp_path):
    (tmp_path / "debian").mkdir()
    (tmp_path / "debian/a.c").write_text("first\nstock\nlast\n")
    return tmp_path / "debian"


@pytest.fixture
def tree(tmp_path):
    (tmp_path / "patches").mkdir()
    (tmp_path / "patches/README.md").write_text("# Patches\n")
    series.write([patch("one", "stock", "once"), patch("two", "once", "twice")], tmp_path / "patches")
    (tmp_path / "own/src").mkdir(parents=True)
    (tmp_path / "own/src/ours.c").write_text("ours\n")
    return Worktree(tmp_path / "tree", tmp_path / "patches", tmp_path / "own")


def commit(tree, message, content=b"new\n", mode=0o644, name="a.c"):
    (tree.folder / name).write_bytes(content)
    (tree.folder / name).chmod(mode)
    tree.git("add", name)
    tree.git("commit", "--message", message)


def test_each_patch_is_a_commit_and_comes_back_unchanged(tree, source):
    before = cache.digest(tree.patches)
    tree.create(source)
    assert tree.git("log", "--format=%s", "stock..").split() == ["two.patch", "one.patch"]
    assert (tree.folder / "a.c").read_text() == "first\ntwice\nlast\n"
    (tree.folder / "Makefile.in").write_text("generated")
    tree.export()
    assert cache.digest(tree.patches) == before


def test_the_copies_of_our_own_files_follow_them(tree, source):
    tree.create(source)
    original, copy = tree.own_files / "src/ours.c", tree.folder / "src/ours.c"
    os.utime(copy, (1, 1))
    tree.resume()
    assert (copy.read_text(), copy.stat().st_mtime) == ("ours\n", 1)
    original.write_text("two\nlines\n")
    tree.resume()
    assert (copy.read_text(), tree.changed_lines()["src/ours.c"]) == ("two\nlines\n", {1, 2})
    original.rename(original.with_name("renamed.c"))
    tree.resume()
    assert os.listdir(copy.parent) == ["renamed.c"]


def test_a_new_commit_adds_a_patch_and_a_dropped_one_removes_it(tree, source, tmp_path):
    tree.create(source)
    tree.git("reset", "--hard", "HEAD^")
    commit(tree, f"three.patch\n\n{HEADER.format('one')}")
    tree.export()
    assert (tree.patches / "series").read_text() == "# fix for upstream: one\none.patch\nthree.patch\n"
    assert sorted(file.name for file in tree.patches.glob("*.patch")) == ["one.patch", "three.patch"]
    assert (
        (tree.patches / "README.md")
        .read_text()
        .endswith("| [three](three.patch) | fix for upstream: one | change it |\n")
    )
    again = Worktree(tmp_path / "again", tree.patches, tree.own_files)
    again.create(source)
    assert again.git("rev-parse", "HEAD^{tree}") == tree.git("rev-parse", "HEAD^{tree}")


@pytest.mark.parametrize(
    ("mistake", "said"),
    [
        (lambda tree: commit(tree, "Fix it"), "'Fix it' is no name of a patch"),
        (lambda tree: commit(tree, "fixup! one.patch"), "git rebase -i --autosquash"),
        (lambda tree: commit(tree, f"new.patch\n\n{HEADER}", mode=0o755), "keeps only text"),
        (lambda tree: commit(tree, f"new.patch\n\n{HEADER}", name="new.c"), "adds a file: put it"),
        (lambda tree: commit(tree, f"new.patch\n\n{HEADER}", content=b"\0"), "keeps only text"),
        (lambda tree: tree.git("checkout", "stock"), "or switch to patched"),
        (lambda tree: commit(tree, "../out.patch"), "is no name of a patch"),
        (
            lambda tree: commit(tree, "new.patch\n\nDescription: a: b"),
            "lacks Origin, Forwarded, Test, Untested",
        ),
        (lambda tree: commit(tree, f"two.patch\n\n{HEADER}"), "two.patch stands twice"),
        (lambda tree: (tree.folder / "a.c").write_text("edited"), "a.c is in no commit"),
        (lambda tree: (tree.folder / "src/ours.c").write_text("edited"), "is a copy, and was edited"),
        (lambda tree: (tree.patches / "pulled.patch").write_text("new"), "has changed since `make source`"),
    ],
)
def test_a_mistake_leaves_the_series_alone(tree, source, mistake, said):
    tree.create(source)
    mistake(tree)
    before = cache.digest(tree.patches)
    with pytest.raises(LabError, match=said):
        tree.export()
    assert cache.digest(tree.patches) == before


def test_a_patch_that_needs_fuzz_stops_until_it_is_made_by_hand(tree, source):
    (source / "a.c").write_text("first\nstock\nnewer\n")
    with pytest.raises(LabError, match=r"one\.patch does not apply"):
        tree.create(source)
    with pytest.raises(LabError, match="may lack patches"):
        tree.export()
    with pytest.raises(LabError, match=r"a\.c\.rej is still there"):
        tree.resume()
    (tree.folder / "a.c.rej").unlink()
    (tree.folder / "a.c").write_text("first\nonce\nlast\n")
    tree.resume()
    assert [(one.name, "-newer\n" in one.diff) for one in tree.export()] == [
        ("one.patch", True),
        ("two.patch", False),
    ]


def test_an_interrupt_loses_no_patch(tree, source, monkeypatch):
    before, commit_all = cache.digest(tree.patches), Worktree._commit

    def interrupted(self, message):
        if message.startswith("two.patch"):
            raise KeyboardInterrupt
        commit_all(self, message)

    with monkeypatch.context() as patched:
        patched.setattr(Worktree, "_commit", interrupted)
        with pytest.raises(KeyboardInterrupt):
            tree.create(source)
    with pytest.raises(LabError, match="finish `make source`"):
        tree.export()
    tree.resume()
    tree.export()
    assert cache.digest(tree.patches) == before
