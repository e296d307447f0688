import pytest

from lab import classes
from tests.e2e.changes.targets import ROOT, Target
from tests.e2e.claims.teams import claim


@pytest.fixture
def target(team):
    return Target(team)


@pytest.fixture
def old(team):
    """Returns a shell in the PVC `old`, which is on a node's own disk."""
    team.stack.lab.offer_classes()
    team.apply(claim("old", mode="ReadWriteOnce", storage_class=classes.LOCAL))
    team.run("old", "old", **ROOT)
    return lambda script: team.shell("old", f"set -e; cd /old; {script}")
