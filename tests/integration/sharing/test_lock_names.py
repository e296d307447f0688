"""A program that locks by making a name sees the names that the previous holder has replaced."""

import os
import shutil
import subprocess

import pytest

from tests.integration.sharing.pools import CLIENTS, shared_volume, start  # noqa: F401

pytestmark = [pytest.mark.lab, pytest.mark.thorough]
A, B = CLIENTS
REMOVE = ("call", "unlink", "lock")
WAYS = {
    "create": (("call", "open", "lock", os.O_CREAT | os.O_EXCL), REMOVE),
    "link": (("call", "link", "token", "lock"), REMOVE),
    "symlink": (("call", "symlink", "token", "lock"), REMOVE),
    "mkdir": (("call", "mkdir", "lock"), ("call", "rmdir", "lock")),
    "rename": (("call", "rename", "token", "lock"), ("call", "rename", "lock", "token")),
}
"""How to lock, and how to unlock."""


@pytest.fixture(scope="module")
def pool(tmp_path_factory):
    with shared_volume(tmp_path_factory.mktemp("lock-names"), "2x2") as pool:
        yield pool


@pytest.mark.parametrize("name", ["state", "below/state"])
@pytest.mark.parametrize("way", WAYS)
def test_the_next_holder_finds_the_replaced_file(start, way, name):  # noqa: F811
    holders, (lock, unlock) = (start(0), start(1)), WAYS[way]
    holders[0].each([("call", "mkdir", "below"), ("write", "token", ""), ("write", name, "")])
    for size in range(12):
        draft = f"new-{size}"  # on either replica set
        save = [("write", draft, "x" * (size + 1)), ("call", "rename", draft, name), ("stat", name)]
        assert holders[size % 2].each([lock, ("stat", name), *save, unlock])[1]["size"] == size


def test_git_refuses_a_push_that_would_drop_the_other_machines_commit(pool):
    for machine in CLIENTS:
        shutil.copy(shutil.which("git"), pool.files(machine) / "usr/bin/git")

    def git(machine, folder, words):
        return pool.shell(machine, f"git -C {folder} -c user.name=a -c user.email=a@b {words}").strip()

    push = "push -q --receive-pack='git receive-pack' /m/repository"
    pool.shell(B, "git init -q --template= /tmp/clone; mkfifo /tmp/is-checked /tmp/goes-on")
    git(A, "/m", "init -q --bare --template= repository")
    git(B, "/tmp/clone", "commit -q --allow-empty -m first")
    git(B, "/tmp/clone", f"{push} HEAD:refs/heads/work")
    base = git(B, "/tmp/clone", "rev-parse HEAD")
    git(B, "/tmp/clone", "commit -q --allow-empty -m ours")
    theirs = git(A, "/m/repository", f"commit-tree -p {base} -m theirs {base}^{{tree}}")
    git(A, "/m/repository", "config core.hooksPath /tmp")
    (hook := pool.files(B) / "tmp/update").write_text("#!/bin/sh\n: >/tmp/is-checked; : </tmp/goes-on\n")
    hook.chmod(0o755)

    def move_and_pack(commit):
        pool.shell(A, f"cd /m/repository; git update-ref refs/heads/work {commit} && git pack-refs --all")

    for _ in range(8):
        move_and_pack(base)
        command = [*pool.enter(B), "sh", "-c", f"git -C /tmp/clone {push} HEAD:refs/heads/work"]
        with subprocess.Popen(command, stderr=subprocess.PIPE, text=True) as pushing:
            pool.shell(B, ": </tmp/is-checked")
            move_and_pack(theirs)
            pool.shell(B, ": >/tmp/goes-on")
            assert f"is at {theirs} but expected {base}" in pushing.communicate()[1]
        assert git(A, "/m/repository", "rev-parse work") == theirs
