"""`make posix`: prints the POSIX conformance of each profile on real daemons, without a pass or fail.

pjdfstest calls each system call in many ways, most of them invalid. fsx writes, truncates, maps and reads one
file at random. cargo builds both, in the versions below.
"""

from __future__ import annotations

import re
import shutil
import subprocess
import tempfile
from pathlib import Path
from typing import Final

from gluster_sidecar.profiles import COMMON, PROFILES

from bench.pool import CLIENT, Pool
from lab import rootfs
from lab.tools import cache

VERSIONS: Final = {"pjdfstest": "0.2.2", "fsx": "0.3.2"}
SEEDS: Final = range(1, 6)
OPERATIONS: Final = 20_000
SETTINGS: Final = """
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


def program(name: str) -> Path:
    """Builds the tool unless it is cached. Raises CalledProcessError, or FileNotFoundError without cargo."""
    version = VERSIONS[name]

    def build(draft: Path) -> None:
        print(f"builds {name} {version}", flush=True)
        subprocess.run(
            ["cargo", "install", "--quiet", "--locked", name, "--version", version, "--root", draft],
            check=True,
        )

    return cache.obtain(cache.folder(name, version), build) / "bin" / name


def main() -> None:
    programs = [program(name) for name in VERSIONS]
    with tempfile.TemporaryDirectory() as folder:
        pool = Pool(Path(folder), rootfs.image())
        try:
            pool.start()
            machine = Path(pool.seen_from_here("/"))
            for file in programs:
                shutil.copy(file, machine / "usr/bin")
            (machine / "etc/pjdfstest.toml").write_text(SETTINGS)
            pool.inside(CLIENT, "useradd", "--no-create-home", "tests")
            for profile, options in PROFILES.items():
                pool.create(profile, {**COMMON, **options})
                with pool.mounted(profile) as place:
                    show(pool, profile, place)
        finally:
            pool.stop()


def show(pool: Pool, profile: str, place: str) -> None:
    told = pool.inside(
        CLIENT, "sh", "-c", f"cd {place} && pjdfstest -c /etc/pjdfstest.toml -p {place} 2>&1 || true"
    )
    failed = re.findall(r"^(\S+) +FAILED$", told, re.MULTILINE)
    (summary,) = re.findall(r"^Summary: (.*)$", told, re.MULTILINE)
    print(f"{profile}: pjdfstest: {summary}", *sorted(failed), sep="\n    ")
    for seed in SEEDS:
        told = pool.inside(CLIENT, "sh", "-c", f"fsx -N {OPERATIONS} -S {seed} {place}/fsx 2>&1 | tail -n 1")
        print(f"{profile}: fsx, seed {seed}: {told.strip()}", flush=True)


if __name__ == "__main__":
    main()
