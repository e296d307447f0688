"""`make suite [PART=NAME,...]`: runs the parts that have not yet passed on this code.

It ends with 0 if all parts that were asked for have passed, now or earlier.
"""

import os
import subprocess
import sys
import time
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
READERS_OF_THE_MANUAL = ("tests/e2e", "tests/engine")
"""Their tests run its commands."""


def concerns(part, path):
    """Whether a change of that file could change the part's result. Nothing imports a `test_*` module."""
    own = [Path(name.partition("::")[0]) for name in part.paths]
    if path.match("test_*.py"):
        return any(map(path.is_relative_to, own)) and f"--ignore={path}" not in part.options
    if path.suffix == ".md":
        return path.name != "CHANGELOG.md" and any(
            one.is_relative_to(folder) for one in own for folder in READERS_OF_THE_MANUAL
        )
    return True


def fingerprint(part, checkout):
    """Covers the files that concern the part and that git does not ignore, committed or not."""
    listed = subprocess.check_output(["git", "ls-files", "-z", "-co", "--exclude-standard"], cwd=checkout)
    paths = [Path(os.fsdecode(name)) for name in sorted(set(listed.split(b"\0")))]
    files = {path: checkout / path for path in paths if (checkout / path).is_file() and concerns(part, path)}
    return cache.digest(
        *(pin for path, file in files.items() for pin in (f"{path} {os.access(file, os.X_OK)}", file))
    )


def record(parts, name, checkout):
    """The file that holds the part's minutes once it has passed on this code."""
    return checkout / "build/suite" / f"{name}-{fingerprint(parts[name], checkout)}"


def run(parts, names, checkout):
    """Returns the exit code. Raises LabError."""
    failed = set()
    for name in names:
        if (file := record(parts, name, checkout)).exists():
            continue
        print(f"Running the part {name}", flush=True)
        began = time.monotonic()
        has_passed = parts[name].passes()
        if record(parts, name, checkout) != file:
            raise LabError(f"files have changed while the part {name} ran, so its result does not count")
        if has_passed:
            file.parent.mkdir(parents=True, exist_ok=True)
            (draft := file.with_name(f".{os.getpid()}")).write_text(str((time.monotonic() - began) / 60))
            draft.replace(file)
        else:
            failed.add(name)
    files = {name: record(parts, name, checkout) for name in parts}
    minutes = {name: float(file.read_text()) for name, file in files.items() if file.exists()}
    print(*summary(parts, minutes, failed), sep="\n")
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
