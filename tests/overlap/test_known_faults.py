"""The overlap test finds known faults of earlier releases by itself."""

import time

import pytest

from lab import releases
from tests.overlap.allowed import ALLOWED
from tests.overlap.draws import FOLDER_HISTORY_EVERY
from tests.overlap.histories import ENDLESS_WAIT, WRONG_RESULT
from tests.overlap.pools import run_in_pvc
from tests.releases import unpack_image

pytestmark = [pytest.mark.lab, pytest.mark.thorough]


def is_deadlocked_upgrade(_, fault):
    """The model would grant the upgrade. A writer waits too, and has got a part of the copies."""
    upgrade = fault.culprit
    writers = [call for call in fault.calls if call.result == "blocked" and call.mode == "exclusive"]
    is_upgrade = upgrade.change == "upgrade" and upgrade.family != "flock"
    return fault.kind == ENDLESS_WAIT and is_upgrade and len(writers) > 1


def fits_only_with(difference):
    """The model knows these faults by name, although no table allows them."""

    def is_sought(run, fault):
        return fault.kind == WRONG_RESULT and run.check(fault.calls, [*ALLOWED, difference]).fits

    return is_sought


def is_wrong_listing(run, fault):
    others = [call for call in fault.calls if call.kind != "list"]
    return fault.kind == WRONG_RESULT and run.check(others, ALLOWED).fits


FAULTS = {
    "upgrade": (releases.V0_3_0, "1x3", is_deadlocked_upgrade, 1),
    "chdir": (releases.V0_3_0, "1x3", fits_only_with("chdir by an old name"), FOLDER_HISTORY_EVERY),
    "lock-file": (releases.V0_4_0, "1x3", fits_only_with("lock file without effect"), 1),
    "equal-renames": (releases.V0_4_0, "2x2", fits_only_with("same rename twice"), 1),
    "listing": (releases.V0_4_0, "2x2", is_wrong_listing, 1),
}


@pytest.mark.parametrize(("release", "layout", "is_sought", "step"), FAULTS.values(), ids=FAULTS)
def test_the_same_draws_find_a_fault_of_a_release(tmp_path_factory, release, layout, is_sought, step):
    image = tmp_path_factory.mktemp("release")
    unpack_image(release, image)
    with run_in_pvc(tmp_path_factory.mktemp("pool"), layout, image, patience=5) as run:
        began = time.monotonic()
        for seed in range(step, 500 * step, step):
            if (fault := run.play(seed)) and is_sought(run, fault):
                print(f"\n== as expected, seed {seed} after {time.monotonic() - began:.0f} s: {fault}")
                return
    pytest.fail("no history has shown the fault")
