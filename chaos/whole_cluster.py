"""The faults that hit the whole cluster. Each begins when all is healthy, and overlaps with no other."""

from __future__ import annotations

import time
from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import AbstractContextManager, ExitStack, contextmanager
from threading import Event

from gluster_sidecar.contract.witnesses import is_witness

from chaos.faults import BLACKOUT, IN_GROWTH, IN_SHRINK, without_power
from chaos.lanes import CLUSTER, Happened, inject
from chaos.storage import Storage
from chaos.updates import Updates
from lab.errors import LabError

HOLD_SECONDS = 5.0
OTHER_SLEEP_SECONDS = 7
"""Any change of `sleepSeconds` rolls all pods."""

Fault = tuple[str, AbstractContextManager[None]]


def killed_updates(storage: Storage, updates: Updates) -> Iterator[Fault]:
    """Kills `pulumi up` in each kind of change, and cuts the power while files move. The last change
    restores the project's settings."""
    # The shrink comes first, because the growth needs the machines that it frees.
    if staying := sum(not is_witness(copy.node) for one in storage.sets()[:-1] for copy in one):
        yield "up killed in a shrink", updates.killed(nodeCount=staying)
        yield "up killed in a growth", updates.killed()
        yield from _cut_in_a_move(storage, updates.killed(nodeCount=staying), IN_SHRINK)
        yield from _cut_in_a_move(storage, updates.killed(), IN_GROWTH)
    yield "up killed in a roll", updates.killed(sleepSeconds=OTHER_SLEEP_SECONDS)
    yield "up killed in a roll", updates.killed()


def _cut_in_a_move(storage: Storage, update: AbstractContextManager[None], kind: str) -> Iterator[Fault]:
    """Cuts the power of the first set while the update moves files. That set gets the files in a shrink,
    and gives them up in a growth."""
    machines = [copy.machine for copy in storage.sets()[0]]
    with ExitStack() as updating:
        # The fault begins only now, because the checker excuses what was not synced since its beginning.
        updating.enter_context(update)
        storage.wait_until_files_move()

        @contextmanager
        def fault() -> Iterator[None]:
            with updating.pop_all(), without_power(storage.lab, machines):
                yield

        yield kind, fault()


def blackout(storage: Storage) -> Iterator[Fault]:
    yield BLACKOUT, without_power(storage.lab, storage.lab.ready())


def run(
    storage: Storage, faults: Iterable[Fault], earlier: Sequence[Happened], say: Callable[[str], None]
) -> Iterator[Happened]:
    """Injects the faults once the `earlier` ones have healed. If the cluster does not recover, it ends
    with a fault that has that error."""
    try:
        _recover(storage, earlier)
        for kind, fault in faults:
            happened = inject(CLUSTER, kind, fault, HOLD_SECONDS, Event())
            say(str(happened))
            yield happened
            _recover(storage, [happened])
    except LabError as error:
        now = time.monotonic()
        left_out = Happened(CLUSTER, "the remaining faults", now, now, now, error=f"left out: {error}")
        say(str(left_out))
        yield left_out


def _recover(storage: Storage, faults: Sequence[Happened]) -> None:
    """Records the recovery. Without it, a power cut of a set would excuse all that follows."""
    storage.wait_until_healthy()
    for fault in faults:
        fault.well = fault.well or time.monotonic()
