"""The overlap test finds two known faults of a release by itself."""

import time

import pytest

from lab import releases, rootfs
from tests.overlap.allowed import ALLOWED
from tests.overlap.draws import FOLDER_HISTORY_EVERY
from tests.overlap.histories import ENDLESS_WAIT, WRONG_RESULT
from tests.overlap.pools import run_in_pvc

pytestmark = [pytest.mark.lab, pytest.mark.thorough]


def is_deadlocked_upgrade(_, fault):
    """The model would grant the upgrade. A writer waits too, and has got a part of the copies."""
    upgrade = fault.culprit
    writers = [call for call in fault.calls if call.result == "blocked" and call.mode == "exclusive"]
    is_upgrade = upgrade.change == "upgrade" and upgrade.family != "flock"
    return fault.kind == ENDLESS_WAIT and is_upgrade and len(writers) > 1


def is_chdir_by_an_old_name(run, fault):
    """The history fits only if `chdir` can enter a folder whose rename has returned."""
    return fault.kind == WRONG_RESULT and run.check(fault.calls, [*ALLOWED, "chdir by an old name"]).fits


@pytest.mark.parametrize(
    ("is_sought", "step"), [(is_deadlocked_upgrade, 1), (is_chdir_by_an_old_name, FOLDER_HISTORY_EVERY)]
)
def test_the_same_draws_find_a_fault_of_0_3_0(tmp_path_factory, is_sought, step):
    image = tmp_path_factory.mktemp("release")
    rootfs.unpack(releases.image_archive(releases.V0_3_0, print), image)
    with run_in_pvc(tmp_path_factory.mktemp("pool"), "1x3", image, patience=5) as run:
        began = time.monotonic()
        for seed in range(step, 500 * step, step):
            if (fault := run.play(seed)) and is_sought(run, fault):
                print(f"\n== as expected, seed {seed} after {time.monotonic() - began:.0f} s: {fault}")
                return
    pytest.fail("no history has shown the fault")
