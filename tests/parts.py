"""`make thorough`: all tests on real parts, in parts of at most half an hour. CONTRIBUTING.md says which part
a change needs.

python -m tests.parts [NAME...]     a name selects that part, or all whose names begin with `NAME-`
"""

import os
import subprocess
import sys
import time
from dataclasses import dataclass, field
from pathlib import Path

from lab.glusterfs import series
from lab.tools import programs
from tests import sanitizer
from tests.effort import THOROUGH_MINUTES

ROOT = Path(__file__).resolve().parents[1]
STORM_SHARES = 20


@dataclass(frozen=True)
class Part:
    files: list[str]
    options: tuple[str, ...] = ("-m", "lab")
    environment: dict[str, str] = field(default_factory=dict)
    sanitized: bool = False
    """Whether GlusterFS is built with AddressSanitizer."""
    real_provider: bool = False
    """Whether Pulumi's Kubernetes provider is built, so that the stand-in cannot take its place."""

    def variables(self) -> dict[str, str]:
        """Builds what the part needs, and returns its whole environment."""
        variables = {"PYTEST_TIMEOUT": str(60 * THOROUGH_MINUTES), **os.environ, **self.environment}
        if self.sanitized:
            variables |= sanitizer.environment()
        if self.real_provider:
            variables["PATH"] = f"{programs.kubernetes_provider(print)}:{variables['PATH']}"
        return variables


def files(*patterns):
    return [str(file.relative_to(ROOT)) for one in patterns for file in sorted(ROOT.glob(f"tests/{one}"))]


def integration(folder):
    return files(f"integration/{folder}/test_*.py")


def e2e(folder):
    return [file for file in files(f"e2e/{folder}/test_*.py") if file not in README + REBOOTS + STORAGE_SUITE]


SIDE_BY_SIDE = ("-m", "lab", "-n", "4", "--dist", "loadfile")
# Each of these is long enough for a part of its own.
README = files("e2e/install/test_readme.py", "e2e/install/test_release.py")
REBOOTS = files("e2e/maintenance/test_reboots.py")
STORAGE_SUITE = files("e2e/claims/test_storage_suite.py")
STORM = files("engine/test_storm.py")

LIFE = files("e2e/life/test_life.py")
ALERTS, BACKUP, CLAIMS = integration("alerts"), integration("backup"), integration("claims")
CONTROLLER, OLD_KERNEL, NFS = integration("controller"), integration("old_kernel"), integration("imports")
OPERATOR = integration("operator")
WITH_OWN_PART = ALERTS + BACKUP + CLAIMS + CONTROLLER + OLD_KERNEL + NFS + OPERATOR
NAMED_BY_PATCHES = " ".join(patch.field("Test") for patch in series.read())
OF_GLUSTERFS = [
    *(file for file in CLAIMS + CONTROLLER if file in NAMED_BY_PATCHES),
    *(file for file in integration("*") if file not in WITH_OWN_PART),
]
# Python cannot load a library with AddressSanitizer.
SANITIZED = [file for file in OF_GLUSTERFS if "libgfapi" not in (ROOT / file).read_text()]
REFUSALS = files("engine/test_refused.py", "engine/test_guards.py")
CHANGES = files("engine/test_life.py", "engine/test_interrupted.py")
SETBACKS = "cannot_go_on or going_back"

PARTS = {
    "properties": Part(
        ["tests/stack", "tests/sidecar", "tests/simulation"],
        ("-m", "not lab and not browser", "-n", "auto", "--dist", "worksteal"),
        {"THOROUGH": "1", "SIMULATION_HISTORIES": "5000"},
    ),
    **{f"patches-{half + 1}": Part(OF_GLUSTERFS[half::2], SIDE_BY_SIDE) for half in range(2)},
    **{f"sanitizer-{half + 1}": Part(SANITIZED[half::2], SIDE_BY_SIDE, sanitized=True) for half in range(2)},
    **{
        f"upstream-{options}": Part(
            files("upstream/test_upstream.py"), ("-s", "-k", f"{options} or each_listed")
        )
        for options in ("default", "product")
    },
    "differential": Part(
        files("integration/sharing/test_differential.py"), ("-n", "2", "-s"), {"DIFFERENTIAL_MINUTES": "30"}
    ),
    "overlap": Part(
        files("integration/sharing/test_overlap.py"), ("-n", "2", "-s"), {"OVERLAP_MINUTES": "30"}
    ),
    "known-faults": Part(files("*/test_known_faults.py"), ("-s",)),
    "operator": Part(OPERATOR, ("-n", "2", "-rP"), {"OPERATOR_MINUTES": "30"}),
    "fuzz": Part(files("fuzz/test_*.py"), ("-rP",), {"FUZZ_MINUTES": os.environ.get("FUZZ_MINUTES", "10")}),
    "old-kernel": Part(OLD_KERNEL),
    "rebuild": Part(files("lab/glusterfs/test_rebuild.py")),
    "controller": Part(CONTROLLER, SIDE_BY_SIDE),
    "alerts": Part(ALERTS, SIDE_BY_SIDE),
    "engine-refusals": Part(REFUSALS, SIDE_BY_SIDE),
    "engine-changes": Part(CHANGES, SIDE_BY_SIDE),
    "engine-rest": Part(
        [file for file in files("engine/test_*.py") if file not in STORM + REFUSALS + CHANGES], SIDE_BY_SIDE
    ),
    "life": Part(e2e("life")),
    "witnesses": Part(e2e("witnesses")),
    "maintenance-dead-nodes": Part(e2e("dead_nodes"), ("-rP",)),
    "maintenance": Part(e2e("maintenance"), ("-rP",)),
    "maintenance-reboots": Part(REBOOTS),
    "pods": Part([*files("sidecar/csi/test_*.py"), *e2e("evictions"), *e2e("pods")]),
    "claims-volume": Part(CLAIMS, SIDE_BY_SIDE, {"THOROUGH": "1"}),
    "claims-cluster": Part(e2e("claims")),
    "claims-modes": Part(e2e("attachments")),
    "backup-volume": Part(BACKUP, SIDE_BY_SIDE),
    "backup-cluster": Part(e2e("backup")),
    "recovery": Part(e2e("recovery"), ("-rP",)),
    "third-copy": Part(e2e("third_copy"), ("-rP",)),
    "provider-life": Part(LIFE, real_provider=True),
    "provider-third-copy": Part(e2e("third_copy"), ("-rP", "-k", "copies"), real_provider=True),
    "check": Part(e2e("check"), ("-rP",)),
    "import-cluster": Part(e2e("imports"), ("-rP",)),
    "import-nfs": Part(NFS, ("-rP",)),
    "changes": Part(e2e("changes"), ("-rP",)),
    "claims-suite": Part(STORAGE_SUITE, ("-s",)),
    "posix": Part(e2e("sharing")),
    "security": Part(e2e("security")),
    "install": Part([*files("package/test_*.py"), *e2e("install")]),
    "readme": Part(README, ("-s",)),
    "upgrade-forward": Part(e2e("upgrade"), ("-k", f"not ({SETBACKS} or witnesses)")),
    "upgrade-witnesses": Part(e2e("upgrade"), ("-rP", "-k", "witnesses")),
    "upgrade-setbacks": Part(e2e("upgrade"), ("-k", SETBACKS)),
    "guard-cases": Part(e2e("guard")),
    **{
        f"guard-random-{half + 1}": Part(
            e2e("guard"), ("-k", "at_random"), {"LAB_HISTORIES": "5", "LAB_SEED": str(1 + 5 * half)}
        )
        for half in range(2)
    },
    **{
        f"classes-{kind}-{name}": Part(tests, environment={"LAB_STORAGE_CLASS": kind})
        for kind in ("local-path", "standard-rwo")
        for name, tests in (("life", LIFE), ("guard", e2e("guard")))
    },
    **{
        f"storm-{share}": Part(
            STORM, ("-n", "3"), {"STORM_SHARE": f"{share}/{STORM_SHARES}", "STORM_LANES": "3"}
        )
        for share in range(1, STORM_SHARES + 1)
    },
    "lab": Part(files("lab/test_*.py", "standins/test_*.py")),
}


def selected(names):
    """Raises LookupError for a name that selects nothing."""
    found = []
    for name in names:
        if not (some := [part for part in PARTS if f"{part}-".startswith(f"{name.lower()}-")]):
            raise LookupError(f"PART is {name!r}, and no part has that name: choose from {', '.join(PARTS)}")
        found += some
    return found or list(PARTS)


def run(name):
    """Returns whether the part passed, and a line about it."""
    part, began = PARTS[name], time.monotonic()
    command = [sys.executable, "-m", "pytest", "--durations=10", *part.options, *part.files]
    passed = subprocess.run(command, cwd=ROOT, env=part.variables()).returncode == 0
    return passed, f"{name}: {'passed' if passed else 'FAILED'} in {(time.monotonic() - began) / 60:.1f} min"


def main(words):
    try:
        names = selected(" ".join(words).replace(",", " ").split())
    except LookupError as error:
        print(error, file=sys.stderr)
        return 2
    results = [run(name) for name in names]
    print(*(line for _, line in results), sep="\n")
    return 0 if all(passed for passed, _ in results) else 1


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
