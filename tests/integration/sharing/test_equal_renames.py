"""Of two machines that make the same rename, one succeeds."""

from collections import Counter

import pytest

from tests.integration.sharing.pools import shared_volume, start  # noqa: F401
from tests.sharing.remote import together

pytestmark = [pytest.mark.lab, pytest.mark.thorough]


@pytest.fixture(scope="module")
def pool(tmp_path_factory):
    with shared_volume(tmp_path_factory.mktemp("equal-renames"), "2x2") as pool:
        yield pool


@pytest.fixture
def workers(start):  # noqa: F811
    workers = start(0), start(1)
    workers[0].each([("call", "mkdir", folder) for folder in ("new", "taken")])
    return workers


@pytest.mark.parametrize("links", [1, 2])
@pytest.mark.parametrize("look", ["listdir", "stat"])
def test_the_second_fails_although_it_has_seen_the_new_name(workers, look, links):
    first, second = workers
    for job in range(15):
        old, new = f"new/{job}", f"taken/{job}"
        first.each([("write", old, ""), *[("call", "link", old, f"link-{job}")] * (links - 1)])
        second.stat(old)
        first.call("rename", old, new)
        seen = ("call", "listdir", "taken") if look == "listdir" else ("stat", new)
        with pytest.raises(FileNotFoundError):
            second.each([seen, ("call", "rename", old, new)])


def test_a_file_is_renamed_on_by_its_new_name_over_another_renamed_one(workers):
    first, second = workers
    for job in range(10):
        first.each([("write", f"{name}{job}", name) for name in "ac"])
        second.each([("stat", f"{name}{job}") for name in "ac"])
        first.each([("call", "rename", f"{old}{job}", f"{new}{job}") for old, new in ("ab", "cd")])
        second.call("rename", f"b{job}", f"d{job}")
        assert first.read(f"d{job}") == "a"


def test_a_rename_between_two_links_of_a_file_keeps_both(workers):
    first, second = workers
    first.each([("write", "a", ""), ("call", "link", "a", "b")])
    for worker in (first, second):
        worker.call("rename", "a", "b")
        assert [worker.stat(name)["nlink"] for name in "ab"] == [2, 2]


def test_each_job_of_a_queue_is_taken_once(workers):
    jobs = [str(job) for job in range(300)]
    workers[0].each([("write", f"new/{job}", "") for job in jobs])
    first, second = together(*((worker, "take_jobs", "new", "taken") for worker in workers))
    assert sorted(first + second) == sorted(jobs)


def test_calls_that_race_for_two_names_fail_only_if_a_name_is_missing(start):  # noqa: F811
    """With the kernel's one repetition alone, every eighth round has an ESTALE."""
    steps = [("write", "x"), ("rename", "x", "y"), ("unlink", "y")]
    results = together(*((start(machine % 2), "repeat", steps, 30) for machine in range(4)))
    counts = sum(map(Counter, results), Counter())
    assert counts.keys() == {"done", "ENOENT"}, counts
