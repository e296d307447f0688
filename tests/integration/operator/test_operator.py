"""No command and no housekeeping removes the last copy of a file, whatever the operator does."""

import os
from pathlib import Path

import pytest

from .launch import launch

pytestmark = pytest.mark.lab
SEED = f"--seed={os.environ.get('OPERATOR_SEED', '1')}"


def test_a_careless_operator_loses_no_file():
    flags = [SEED, f"--minutes={os.environ.get('OPERATOR_MINUTES', '0')}"]
    if history := os.environ.get("OPERATOR_HISTORY"):
        flags = [f"--replay={Path(history).read_text()}"]
    assert launch(*flags) == 0, "the output has the fault, and the history that led to it"
