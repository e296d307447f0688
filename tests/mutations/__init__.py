"""Mistakes that `make mutants` puts into the code."""

from tests.mutations.bounds import BOUNDS
from tests.mutations.clients import CLIENTS
from tests.mutations.invariants import INVARIANTS
from tests.mutations.mistakes import MISTAKES
from tests.mutations.power import POWER
from tests.mutations.repairs import REPAIRS

ALL = (*MISTAKES, *INVARIANTS, *REPAIRS, *BOUNDS, *CLIENTS, *POWER)
