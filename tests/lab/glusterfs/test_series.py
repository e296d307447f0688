"""The series of patches is complete and explains itself."""

import re
import shutil
from itertools import groupby

import pytest

from lab.glusterfs import series
from lab.paths import CHECKOUT
from lab.tools import cache

PATCHES = series.read()


def test_the_folder_is_as_make_series_writes_it(tmp_path):
    shutil.copytree(series.PATCHES, tmp_path, dirs_exist_ok=True)
    series.write(PATCHES, tmp_path)
    assert cache.digest(tmp_path) == cache.digest(series.PATCHES)


def test_the_patches_of_a_part_stand_together():
    parts = [part for part, _ in groupby(patch.title[0] for patch in PATCHES)]
    assert len(parts) == len(set(parts))


@pytest.mark.parametrize("patch", PATCHES, ids=lambda patch: patch.name)
def test_a_header_has_symptom_cause_and_tests_that_exist(patch):
    assert re.findall(r"^ ([A-Z]\w+): ", patch.field("Description"), re.MULTILINE) == [
        "Symptom",
        "Cause",
        "Change",
    ]
    assert re.fullmatch(r"no|not-needed|https://\S+", patch.field("Forwarded"))
    assert [test for test in re.split(r",\s+", patch.field("Test")) if not (CHECKOUT / test).is_file()] == []
