"""No command and no housekeeping removes the last copy of a file, whatever the operator does."""

import os
from pathlib import Path

import pytest

from lab.paths import CHECKOUT
from lab.releases import V0_3_0
from tests import releases

from . import faults
from .launch import launch

pytestmark = pytest.mark.lab
SEED = f"--seed={os.environ.get('OPERATOR_SEED', '1')}"


def test_a_careless_operator_loses_no_file():
    flags = [SEED, f"--minutes={os.environ.get('OPERATOR_MINUTES', '0')}"]
    if history := os.environ.get("OPERATOR_HISTORY"):
        flags = [f"--replay={Path(history).read_text()}"]
    assert launch(CHECKOUT, *flags) == 0, "the output has the fault, and the history that led to it"


@pytest.mark.thorough
def test_the_same_operator_finds_how_0_3_0_loses_files():
    known = (faults.LATE_IMPORT, faults.PURGED_ROLL_BACK, faults.SECOND_ROLL_BACK)
    assert (
        launch(releases.source(V0_3_0), SEED, "--minutes=60", "--shorten-seconds=30", "--seek", *known) == 0
    )
