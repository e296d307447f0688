"""The differential test finds what release 0.3.0 loses, without a scripted case."""

import re

import pytest

from lab import releases, rootfs
from tests.differential.runs import differences_beside_events
from tests.integration.claims.provisioned import claims_on

pytestmark = pytest.mark.lab
MOST_SEQUENCES = 300


@pytest.fixture(scope="module")
def old_image(tmp_path_factory):
    folder = tmp_path_factory.mktemp("release")
    rootfs.unpack(releases.image_archive(releases.V0_3_0, print), folder)
    return folder


@pytest.mark.thorough
@pytest.mark.parametrize(
    ("event", "fault"),
    [
        ("crash", "fsync succeeds after a lost write"),
        ("resize", "a file (has lost the|differs in its) (mtime|atime|attribute)"),
    ],
    ids=["crash", "resize"],
)
def test_the_same_calls_find_what_0_3_0_loses(tmp_path, old_image, event, fault):
    def has_fault(kinds):
        return any(re.match(fault, kind) for kind in kinds)

    def is_enough(run):
        return has_fault(run.differences) or run.counts["sequences"] > MOST_SEQUENCES

    with claims_on(tmp_path, "2x2", rootfs=old_image, disk_size="8G") as claims:
        assert has_fault(differences_beside_events(claims, 2, 1, [event] * 4, is_enough))
