"""A listing has each name once while files are saved by rename (patches/dht-replaced-listings.patch)."""

import os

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
