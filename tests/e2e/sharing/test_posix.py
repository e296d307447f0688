"""POSIX through the claim, for each profile. The known failures are in docs/sharing.md.

pjdfstest calls each system call in many ways, most of them invalid. fsx writes, truncates, maps and reads one
file at random.
"""

from __future__ import annotations

import os
import re
from collections.abc import Iterator

import pytest
from gluster_sidecar.contract.driver import CLIENT_FOLDER
from gluster_sidecar.contract.volume_options import PROFILES

from lab.tools import crates
from tests.e2e.clients import PLACE, App, pod_on
from tests.e2e.harness import Stack, wait_for

pytestmark = [pytest.mark.lab, pytest.mark.thorough]

IN_VOLFILE = {"small-files": "md-cache-timeout 600", "large-files": "data-self-heal-algorithm full"}
"""A text that only the clients of this profile have in their volume file."""
SETTINGS = """
[features]
posix_fallocate = {}
rename_ctime = {}
utime_now = {}
utimensat = {}

[settings]
naptime = 0.01
allow_remount = false
expected_failures = []

[dummy_auth]
entries = [["nobody", "nogroup"], ["tests", "tests"]]
"""
KNOWN_FAILURES = {"enametoolong_path": 14}
"""A part of the names of failing checks, and their number."""
SEEDS = (1, 2)
OPERATIONS = int(os.environ.get("FSX_OPERATIONS", 2_500))
FSX_KINDS = (
    "close_open read write mapread mapwrite invalidate truncate fsync fdatasync"
    " posix_fallocate punch_hole sendfile posix_fadvise copy_file_range"
)
"""All that it has. By default it leaves several out."""


@pytest.fixture(scope="module")
def app(cluster: Stack, machine: int) -> Iterator[App]:
    """A pod that has both programs, and the second user that pjdfstest needs."""
    programs = [crates.program(name, print) for name in crates.VERSIONS]
    app = App(cluster, "posix").sleep(machine=machine).ready()
    for file in programs:
        app.kubectl("cp", str(file), f"{app.name}:/usr/bin/{file.name}")
    app.shell(f"useradd --no-create-home tests && cat > /etc/pjdfstest.toml <<'END'{SETTINGS}END")
    app.shell(f"(echo '[weights]'; printf '%s = 1\\n' {FSX_KINDS}) > /etc/fsx.toml")
    yield app
    app.delete()
    cluster.pulumi("config", "rm", "profile")
    cluster.up()


@pytest.fixture(scope="module", params=PROFILES)
def folder(cluster: Stack, app: App, machine: int, request: pytest.FixtureRequest) -> Iterator[str]:
    """An empty folder in the claim, once the pod's client uses the profile."""
    profile = request.param
    cluster.set(profile=profile)
    cluster.up()

    def volfile() -> str:
        """Only the client's own container may read it."""
        device = app.shell(f"stat -c %d {PLACE}").strip()
        script = (
            f'for mount in {CLIENT_FOLDER}/*/; do [ "$(stat -c %d $mount)" != {device} ]'
            " || cat $mount.meta/graphs/active/volfile; done"
        )
        return cluster.kubectl("exec", pod_on(cluster, "gluster-client", machine), "--", "sh", "-c", script)

    # A client shows its options only as they were when a translator last came or went.
    cluster.gluster("volume", "set", "data", "performance.read-ahead", "on")
    wait_for("the client has a new graph", lambda: "read-ahead" in volfile())
    cluster.gluster("volume", "reset", "data", "performance.read-ahead")
    wait_for("the client has the plain graph", lambda: "read-ahead" not in volfile())
    assert {name for name, text in IN_VOLFILE.items() if text in volfile()} == IN_VOLFILE.keys() & {profile}
    path = f"{PLACE}/posix-{profile}"
    app.shell(f"mkdir {path}")
    yield path
    app.shell(f"rm -r {path}")


def test_pjdfstest_has_only_the_known_failures(app: App, folder: str) -> None:
    output = app.shell(f"cd {folder} && pjdfstest -c /etc/pjdfstest.toml -p {folder} 2>&1 || true")
    failed = re.findall(r"^(\S+) +FAILED$", output, re.MULTILINE)
    print(*failed, *re.findall(r"^Summary: .*$", output, re.MULTILINE), sep="\n")
    assert [name for name in failed if not any(part in name for part in KNOWN_FAILURES)] == [], output
    assert {part: sum(part in name for name in failed) for part in KNOWN_FAILURES} == KNOWN_FAILURES, output


@pytest.mark.parametrize("seed", SEEDS)
def test_fsx_reads_what_it_wrote(app: App, folder: str, seed: int) -> None:
    assert "A-OK" in app.shell(f"cd /tmp && fsx -f /etc/fsx.toml -N {OPERATIONS} -S {seed} {folder}/fsx 2>&1")
