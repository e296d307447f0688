"""`make suite [PART=NAME,...]`: runs the parts that have not yet passed on this code.

It ends with 0 if all parts that were asked for have passed, now or earlier.
"""

import os
import subprocess
import sys
import time
from dataclasses import dataclass
from pathlib import Path

from lab import images
from lab.errors import LabError
from lab.paths import CHECKOUT
from lab.tools import cache
from tests.release.parts import PARTS

PART_MINUTES, SUITE_MINUTES = 30, 120
"""The budgets. A busy machine may exceed them, so they fail nothing."""
OVERRIDES = ("PYTEST_ADDOPTS", images.OTHER_BUILD, "LAB_STORAGE_CLASS")
"""With one of these, a part would test less than the commit, or something else."""


def fingerprint(checkout):
    """Covers each file that git does not ignore, committed or not. Tests also run the manual's commands."""
    listed = subprocess.check_output(["git", "ls-files", "-z", "-co", "--exclude-standard"], cwd=checkout)
    paths = [checkout / os.fsdecode(name) for name in sorted(set(listed.split(b"\0")))]
    files = [path for path in paths if path.is_file() and path != checkout / "CHANGELOG.md"]
    return cache.digest(
        *(pin for file in files for pin in (f"{file.relative_to(checkout)} {os.access(file, os.X_OK)}", file))
    )


@dataclass(frozen=True)
class Passes:
    """The parts that have passed on one state of the code: a file for each, with its minutes."""

    folder: Path

    @staticmethod
    def of(checkout):
        return Passes(checkout / "build/suite" / fingerprint(checkout))

    def minutes(self):
        return {file.name: float(file.read_text()) for file in self.folder.glob("[!.]*")}

    def add(self, name, minutes):
        self.folder.mkdir(parents=True, exist_ok=True)
        (draft := self.folder / f".{os.getpid()}").write_text(str(minutes))
        draft.replace(self.folder / name)


def run(parts, names, checkout):
    """Returns the exit code. Raises LabError."""
    passes, failed = Passes.of(checkout), set()
    for name in names:
        if name in passes.minutes():
            continue
        print(f"Running the part {name}", flush=True)
        began = time.monotonic()
        has_passed = parts[name].passes()
        if Passes.of(checkout) != passes:
            raise LabError(f"files have changed while the part {name} ran, so its result does not count")
        if has_passed:
            passes.add(name, (time.monotonic() - began) / 60)
        else:
            failed.add(name)
    print(*summary(parts, passes.minutes(), failed), sep="\n")
    return 1 if failed else 0


def summary(parts, minutes, failed):
    def took(amount, budget):
        return f"in {amount:.1f} min" + (f", which is over the budget of {budget}" if amount > budget else "")

    for name in parts:
        state = f"passed {took(minutes[name], PART_MINUTES)}" if name in minutes else "not run"
        yield f"{name}: {'FAILED' if name in failed else state}"
    total = took(sum(minutes.values()), SUITE_MINUTES)
    yield f"{len(minutes)} of {len(parts)} parts have passed on this code, {total}"


def main(text):
    names = text.replace(",", " ").split() or [*PARTS]
    try:
        if unknown := [name for name in names if name not in PARTS]:
            raise LabError(
                f"PART has {unknown[0]!r}, and no part has that name: choose from {', '.join(PARTS)}"
            )
        if overrides := [name for name in OVERRIDES if os.environ.get(name)]:
            raise LabError(f"{overrides[0]} changes what the suite tests: unset it, or run pytest itself")
        os.environ["CI"] = "true"  # or a shallow clone would skip the upgrade
        return run(PARTS, names, CHECKOUT)
    except LabError as error:
        print(error, file=sys.stderr)
        return 2


if __name__ == "__main__":
    sys.exit(main(" ".join(sys.argv[1:])))
