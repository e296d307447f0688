"""`make chaos`: injects random faults into the running lab while clients write, and prints the verdict."""

from __future__ import annotations

import argparse
import random
import sys
from pathlib import Path

from chaos.report import as_json, page
from chaos.run import run
from chaos.schedule import selected
from lab.cluster import Lab
from lab.errors import LabError
from lab.paths import CHECKOUT


def say(line: str) -> None:
    print(line, file=sys.stderr, flush=True)


def main() -> int:
    """Returns 0 if all promises were kept, 1 if not, and 2 if the run could not be carried out."""
    parser = argparse.ArgumentParser(prog="chaos", description=__doc__)
    parser.add_argument("--minutes", type=float, default=10, help="how long new faults come (10)")
    parser.add_argument("--seed", default="", help="chooses the faults; by default another each time")
    parser.add_argument("--folder", type=Path, default=Path("build/chaos"), help="for the report")
    parser.add_argument("--updates", action="store_true", help="also interrupt shrinks, growths and rolls")
    parser.add_argument("--faults", default="", help="only the random faults that begin with these words")
    parser.add_argument("--resting", default="200", help="how many files rest beside the writers' (200)")
    arguments = parser.parse_args()
    resting = arguments.resting.strip().replace(",", "").replace("_", "")
    if not resting.isdecimal():
        say(f"chaos: RESTING={arguments.resting} is not a number of files: give one such as 100000")
        return 2
    try:
        only = selected(arguments.faults)
    except ValueError as error:
        say(f"chaos: FAULTS={arguments.faults}: {error}")
        return 2
    seed = arguments.seed or str(random.randrange(10**6))
    try:
        lab = Lab.from_environment()
        say(f"seed {seed}, on the lab in {lab.record and lab.paths.state}")
        report = run(
            lab,
            CHECKOUT,
            60 * arguments.minutes,
            seed,
            say,
            with_updates=arguments.updates,
            only=only,
            resting_files=int(resting),
        )
    except LabError as error:
        say(f"chaos: {error}")
        return 2
    except KeyboardInterrupt:
        say("chaos: interrupted; all faults have ended")
        return 130
    arguments.folder.mkdir(parents=True, exist_ok=True)
    texts = {".html": page(report), ".json": as_json(report), "-names.html": report.shared.page}
    if not report.well:  # the next run deletes the logs from the machines
        texts |= {f"-{name}.log": log for name, log in report.logs.items()}
    for ending, text in texts.items():
        if not text:
            continue
        file = arguments.folder / f"{seed}{ending}"
        file.write_text(text)
        say(f"written: {file}")
    for line in (*report.broken, *report.pending, *report.unfinished):
        say(line)
    print(report.summary())
    return 0 if report.well else 1


if __name__ == "__main__":
    sys.exit(main())
