"""Plays histories of a careless operator. `launch` starts it."""

import argparse
import gc
import importlib
import itertools
import json
import logging
import sys
import time
from collections import Counter
from pathlib import Path

from . import histories
from .faults import Fault
from .rig import clock, sandbox, storage
from .site import Campaign


def _options():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("root", type=Path, help="an empty folder")
    parser.add_argument("image", type=Path)
    parser.add_argument("--seed", type=int, default=1, help="of the first batch; the next ones count on")
    parser.add_argument("--minutes", type=float, default=0, help="begin further batches for this long")
    parser.add_argument("--shorten-seconds", type=float, default=120)
    parser.add_argument("--replay", type=histories.parse, help="play only this history")
    return parser.parse_args()


def _preload():
    """Spares each forked process the imports."""
    for program in (
        "cli.__main__",
        "backup",
        "importer",
        "recovery",
        "changes",
        "operations.importer.job",
        "operations.recovery.job",
    ):
        del sys.modules[importlib.import_module(f"gluster_sidecar.{program}").__name__]
    gc.freeze()


def _search(campaign, options):
    """Returns whether it has found no fault."""
    end = time.perf_counter() + 60 * options.minutes
    for seed in itertools.count(options.seed):
        try:
            if options.replay:
                print(histories.describe(histories.replay(campaign, *options.replay)))
            else:
                histories.play_batch(campaign, seed)
        except Fault as fault:
            counts, campaign.counts = campaign.counts, Counter()
            print(f"Found {fault.kind} with seed {seed}, in history {counts['histories']} of this run")
            shortest, campaign.counts = histories.shortened(fault, options.shorten_seconds), counts
            print(histories.describe(shortest.site), shortest, sep="\n")
            return False
        if time.perf_counter() > end or options.replay:
            print(f"Seeds {options.seed} to {seed}")
            return True


def main():
    options = _options()
    campaign = Campaign(json.load(sys.stdin))
    logging.getLogger().addHandler(logging.NullHandler())
    storage.install()
    clock.install(clock.skip)
    _preload()
    sandbox.enter(options.root, options.image)
    has_passed = _search(campaign, options)
    print("Errors:", *(f"{number:6} {error}" for error, number in campaign.errors.most_common()), sep="\n")
    print("Counts:", json.dumps(campaign.counts, sort_keys=True))
    return 0 if has_passed else 1


if __name__ == "__main__":
    sys.exit(main())
