"""A listing has each name once while files are saved by rename (patches/dht-replaced-listings.patch)."""

import os
import subprocess
import threading
from concurrent.futures import ThreadPoolExecutor
from itertools import count, cycle

import pytest

from tests.integration.replica_sets.listings import NAMES, many, volume

pytestmark = pytest.mark.lab
SAVED = NAMES[::8]


def test_a_listing_has_the_names_whose_files_change_their_set(tmp_path):
    """A draft's name decides its set. The second round replaces files that a link file leads to."""
    with volume(tmp_path, "ab") as pool:
        (drafts := many(pool).with_name("drafts")).mkdir()
        for attempt in range(2):
            with os.scandir(many(pool)) as entries:
                listed = [next(entries).name]
                for number, name in enumerate(SAVED):
                    (draft := drafts / f"{attempt}-{number}").touch()
                    draft.rename(many(pool) / name)
                listed += [entry.name for entry in entries]
            assert (len(set(NAMES) - set(listed)), len(listed)) == (0, len(NAMES))


@pytest.mark.thorough
def test_rsync_deletes_no_saved_file_from_its_mirror(tmp_path):
    stop = threading.Event()

    def save():
        for number, name in zip(count(), cycle(SAVED)):
            if stop.is_set():
                return
            (draft := drafts / str(number)).touch()
            draft.rename(many(pool) / name)

    with volume(tmp_path, "ab") as pool, ThreadPoolExecutor(1) as thread:
        (drafts := many(pool).with_name("drafts")).mkdir()
        saving = thread.submit(save)
        try:
            mirror = ["rsync", "-r", "--size-only", "--delete", "-i", f"{many(pool)}/", tmp_path / "mirror"]
            for _ in range(30):
                assert "*deleting" not in subprocess.run(mirror, stdout=subprocess.PIPE, text=True).stdout
        finally:
            stop.set()
        saving.result()
    assert len(os.listdir(tmp_path / "mirror")) == len(NAMES)
