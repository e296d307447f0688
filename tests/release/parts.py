"""The parts of the release suite: all of `make real`, a test of each patch, and one of each guarantee."""

import re

from lab.glusterfs import series
from lab.tools import apt
from tests.release.runs import ON_REAL_PARTS, SIDE_BY_SIDE, Run
from tests.sidecar.cli.page import chromium

SHARES_OF_PATCHES = 3
LONG = re.compile(
    r"test_(crowd|data|differential|encryption|handover|interrupted_renames|lost_sets|moved_attributes"
    r"|refill|sharing|spread|third_copy)\.py"
)
"""The longest files. They come first, so each share gets as many, and none ends on one."""
OF_PATCHES = sorted(
    {re.split(r",\s+", patch.field("Test"))[0] for patch in series.read()},
    key=lambda file: (not LONG.search(file), file),
)
"""The first file in each patch's header. It runs whole, because the header names no single test."""


def main_tests_and(*names):
    """Selects what `make real` does, and the tests, files or folders with these names."""
    return ("-k", " or ".join(("not thorough", *names)))


def install_chromium():
    if not chromium.PROGRAM:
        apt.ensure(print, {"chromium": ("chromium",)})


PARTS = {
    "simulation": Run(["tests/simulation"], ("-n", "auto", "--dist", "worksteal")),
    "browser": Run(["tests/sidecar/cli/page"], ("-m", "browser"), prepare=install_chromium),
    **{
        f"patches-{share + 1}": Run(
            OF_PATCHES[share::SHARES_OF_PATCHES], (*SIDE_BY_SIDE, "--no-loadscope-reorder")
        )
        for share in range(SHARES_OF_PATCHES)
    },
    "components": Run(
        ["tests/engine", "tests/samples", "tests/integration", "tests/sidecar/csi", "tests/lab"],
        (
            *SIDE_BY_SIDE,
            *main_tests_and("samples", "test_interrupted.py", "test_databases.py"),
            *(f"--ignore={file}" for file in OF_PATCHES),
        ),
    ),
    "cluster": Run(["tests/e2e"], (*ON_REAL_PARTS, *main_tests_and("test_the_leaders_machine_loses_power"))),
    # Each of these needs a cluster that no other test has changed.
    "guard": Run(
        ["tests/e2e/guard/test_guard.py::test_an_up_interrupted_at_random_under_load_loses_no_file"]
    ),
    "dead-node": Run(["tests/e2e/dead_nodes"], (*ON_REAL_PARTS, "-k", "power_off")),
    "maintenance": Run(
        [
            "tests/e2e/maintenance/test_maintenance.py::test_a_database_a_lock_and_a_listing_go_through_every_change"
        ]
    ),
    "backup": Run(["tests/e2e/backup/test_backup.py"]),
    "import": Run(["tests/e2e/imports/test_import.py::test_a_claim_of_another_class_that_is_in_use"]),
    "recovery": Run(["tests/e2e/recovery/test_recovery.py::test_one_set_of_two"]),
}
