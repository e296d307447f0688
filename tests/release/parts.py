"""The parts of the release suite: all of `make real`, a test of each patch, and one of each guarantee."""

from lab.tools import apt
from tests.release.runs import ON_REAL_PARTS, SIDE_BY_SIDE, Run, files
from tests.sidecar.cli.page import chromium

SELECTED = ("-p", "tests.release.selection")
IN_ORDER = (*SIDE_BY_SIDE, "--no-loadscope-reorder", *SELECTED)
LONG = (
    "differential crowd operator handover sharing failures nodes third_copy overlap encryption unclean"
    " command lost_sets spread data folder_heals"
)
"""The longest files come first, so each share gets as many, and none ends on one."""
INTEGRATION = [*dict.fromkeys(files(*(f"integration/**/test_{name}.py" for name in (*LONG.split(), "*"))))]
SHARES = 4
WITHOUT_A_STACK = files("e2e/upgrade/test_upgrade.py", "e2e/install/test_tutorial.py")
"""Each begins with a destroy, so it gains nothing from the cluster of the others."""


def install_chromium():
    if not chromium.PROGRAM:
        apt.ensure(print, {"chromium": ("chromium",)})


PARTS = {
    "simulation": Run(["tests/simulation"], ("-n", "auto", "--dist", "worksteal")),
    "browser": Run(["tests/sidecar/cli/page"], ("-m", "browser"), prepare=install_chromium),
    **{f"integration-{share + 1}": Run(INTEGRATION[share::SHARES], IN_ORDER) for share in range(SHARES)},
    "components": Run(["tests/engine", "tests/samples", "tests/sidecar/csi", "tests/lab"], IN_ORDER),
    "cluster": Run(
        ["tests/e2e"], (*ON_REAL_PARTS, *SELECTED, *(f"--ignore={file}" for file in WITHOUT_A_STACK))
    ),
    "upgrade": Run(WITHOUT_A_STACK, (*ON_REAL_PARTS, *SELECTED)),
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
