"""`lab/check-host` on hosts that are folders: it refuses only what cannot work, and never asks."""

import os
import shutil
import subprocess

import pytest

from lab import machine
from lab.paths import CHECKOUT
from lab.tools import apt


class Host:
    """A Debian that has run the lab before."""

    def __init__(self, root):
        self.root = root
        for need in ("apt-get", *(need for needs in apt.PACKAGES.values() for need in needs)):
            self.write(need.replace("*", "gpg") if "/" in need else f"sbin/{need}")
        for path in (*machine.MODULES.values(), ".cache/gluster-stack/images-0"):
            self.write(path)
        for name in ("awk", "cat", "dirname", "grep", "ls", "sed", "tr"):
            (root / "sbin" / name).symlink_to(shutil.which(name))
        self.write("sbin/uname", "echo Linux")
        self.write("sbin/id", "echo 0")
        self.write("sbin/sleep", "echo slept")
        self.write("etc/os-release", "ID=debian")

    def write(self, path, text=""):
        file = self.root / path.lstrip("/")
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(f"#!/bin/sh\n{text}\n")
        file.chmod(0o755)

    def remove(self, *paths):
        for path in paths:
            (self.root / path.lstrip("/")).unlink()

    def check(self, words=("--start",), stdin=subprocess.DEVNULL, stderr=subprocess.PIPE, **variables):
        env = {"PATH": self.root / "sbin", "HOME": self.root, "LAB_HOST_ROOT": self.root, **variables}
        command = [CHECKOUT / "lab/check-host", *words]
        return subprocess.run(command, env=env, stdin=stdin, stdout=subprocess.PIPE, stderr=stderr, text=True)


@pytest.fixture
def host(tmp_path):
    return Host(tmp_path / "a host")


def test_a_prepared_host_passes_silently_unless_asked(host):
    done = host.check()
    assert (done.returncode, done.stdout, done.stderr) == (0, "", "")
    assert "disposable VM" in host.check(words=()).stderr


def test_a_first_start_advises_a_vm(host):
    host.remove(".cache/gluster-stack/images-0")
    assert "disposable VM" in host.check().stderr


def test_missing_packages_are_named_and_nothing_is_changed(host):
    host.remove("sbin/ctr", "sbin/unshare", "usr/share/keyrings/debian-archive-keyring.gpg")
    host.write("sbin/apt-get", ': >"$HOME/changed"')
    before = set(host.root.rglob("*"))
    done = host.check()
    assert (done.returncode, done.stdout) == (0, "")
    assert "with apt: containerd util-linux debian-archive-keyring\n" in done.stderr
    assert set(host.root.rglob("*")) == before


@pytest.mark.parametrize(("ci", "output"), [("", "slept\n"), ("true", "")])
def test_a_terminal_gets_time_for_ctrl_c_but_no_question(host, ci, output):
    host.remove("sbin/runc")
    keyboard, terminal = os.openpty()
    try:
        done = host.check(stdin=terminal, stderr=terminal, CI=ci, XDG_CACHE_HOME="cache")
    finally:
        os.close(keyboard)
        os.close(terminal)
    assert (done.returncode, done.stdout) == (0, output)


@pytest.mark.parametrize(
    ("path", "text", "status", "words"),
    [
        ("sbin/uname", "echo Darwin", 1, "this is Darwin"),
        ("sbin/id", "echo 1000", 1, "needs root"),
        ("sbin/unshare", "echo Operation not permitted >&2; exit 1", 1, "privileged container"),
        ("sbin/unshare", "echo unknown option >&2; exit 1", 0, "unknown option"),
        ("etc/os-release", "ID=ubuntu\nID_LIKE=debian", 0, "partly tested"),
        ("etc/os-release", 'ID="devuan"', 0, "untested"),
        ("proc/meminfo", "MemTotal: 2014000 kB", 0, "2 GB of memory"),
        ("proc/self/attr/apparmor/current", "docker-default (enforce)", 0, "AppArmor"),
        ("sbin/df", "echo; echo /dev/vda 9000000 6000000 3000000", 0, "3 GB free"),
        ("sbin/stat", "echo overlayfs", 0, "Mount a volume"),
    ],
)
def test_what_cannot_work_is_refused_and_a_doubt_is_a_warning(host, path, text, status, words):
    host.write(path, text)
    done = host.check()
    assert done.returncode == status
    assert words in done.stderr


def test_apt_is_needed_only_if_a_package_is_missing(host):
    host.remove("sbin/apt-get")
    assert host.check().returncode == 0
    host.remove("sbin/runc")
    done = host.check()
    assert done.returncode == 1
    assert ": runc." in done.stderr


@pytest.mark.parametrize(("module", "sign"), machine.MODULES.items())
def test_a_module_is_a_warning_only_if_it_cannot_be_loaded(host, module, sign):
    host.remove(sign)
    host.write("sbin/modprobe", '[ "$1" = --dry-run ]')
    assert host.check().stderr == ""
    host.write("sbin/modprobe", "exit 1")
    done = host.check()
    assert done.returncode == 0
    assert f"module {module} was not found" in done.stderr


@pytest.mark.parametrize("target", ["up", "real", "suite", "chaos"])
def test_make_checks_the_host_first(target):
    command, env = ["make", "--dry-run", target], {"PATH": os.environ["PATH"]}
    planned = subprocess.check_output(command, cwd=CHECKOUT, env=env, text=True)
    assert planned.startswith("lab/check-host --start\nlab/bootstrap")
