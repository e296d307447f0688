"""The faults, as context managers. Each lasts as long as its `with` block."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from contextlib import AbstractContextManager, contextmanager, suppress
from functools import partial

from gluster_sidecar.contract import NODE_LABEL

from chaos import degradations, flips
from chaos.loss_windows import End
from chaos.storage import Copy, Storage, holds
from lab.cluster import Lab
from lab.control_plane import API_SERVER, DNS
from lab.errors import LabError
from lab.faults import Program
from lab.file_systems import shut_down
from lab.waiting import wait_for

Deed = Callable[[Storage, Sequence[Copy], int], AbstractContextManager[None]]
"""Takes the copies of a set and the index of the one to hit."""
MachineDeed = Callable[[Lab, int], AbstractContextManager[None]]

BRICK = ("-x", "glusterfsd")
GLUSTERD = ("-x", "glusterd")
HEALER = ("-f", "^[^ ]*glusterfs .*--volfile-id shd/")
CLIENT = ("-f", "^[^ ]*glusterfs .*process-name=fuse")
SIDECAR = ("-f", "^python3 -m gluster_sidecar$")
PLUGIN = ("-f", "^python3 -m gluster_sidecar.csi.plugin")
KUBELET = ("-f", "^[^ ]*[ /]kubelet --config=")
CONTAINERD = ("-x", "containerd")


def signal(lab: Lab, machine: int, name: str, process: Sequence[str]) -> None:
    """Signals the matching processes of one machine only. Raises LabError if there is none."""
    lab.node_exec(machine, ["pkill", f"--signal={name}", *process])


def kills(process: Sequence[str]) -> MachineDeed:
    """Returns a fault that kills the process. Its supervisor restarts it."""

    @contextmanager
    def deed(lab: Lab, machine: int) -> Iterator[None]:
        signal(lab, machine, "KILL", process)
        yield

    return deed


def stops(process: Sequence[str]) -> MachineDeed:
    @contextmanager
    def deed(lab: Lab, machine: int) -> Iterator[None]:
        signal(lab, machine, "STOP", process)
        try:
            yield
        finally:
            with suppress(LabError):  # the process or its machine was killed meanwhile
                signal(lab, machine, "CONT", process)

    return deed


def steps_clock(seconds: float) -> MachineDeed:
    @contextmanager
    def deed(lab: Lab, machine: int) -> Iterator[None]:
        try:
            lab.set_clock(machine, seconds)
            yield
        finally:
            lab.set_clock(machine, 0)

    return deed


@contextmanager
def handed_over(lab: Lab, machine: int) -> Iterator[None]:
    here = ("-l", "name=gluster-client", "--field-selector", f"spec.nodeName=kn{machine}")
    lab.kubectl("delete", "pod", *here, "--timeout=180s")
    yield


@contextmanager
def without_power(lab: Lab, machines: Sequence[int], *, soft: bool = False) -> Iterator[None]:
    try:
        # Disconnect all machines first, so that no copy accepts a write after the others lost power.
        for machine in machines:
            lab.cut(machine)
        for machine in machines:
            lab.power_off(machine, soft=soft)
        yield
    finally:
        for machine in machines:
            lab.power_on(machine)
            lab.mend(machine)


def reboots(*, graceful: bool) -> MachineDeed:
    @contextmanager
    def deed(lab: Lab, machine: int) -> Iterator[None]:
        try:
            lab.shut_down(machine, graceful=graceful)
            yield
        finally:
            lab.power_on(machine)

    return deed


@contextmanager
def without_network(lab: Lab, machine: int) -> Iterator[None]:
    lab.cut(machine)
    try:
        yield
    finally:
        lab.mend(machine)


@contextmanager
def without_disk(storage: Storage, copies: Sequence[Copy], hit: int) -> Iterator[None]:
    with without_power(storage.lab, [copies[hit].machine], soft=True):
        storage.lab.lose_disk(copies[hit].node)
        yield


@contextmanager
def read_only_disk(storage: Storage, copies: Sequence[Copy], hit: int) -> Iterator[None]:
    """Makes the file system read-only until it is remounted, as an error does. Unsynced data is lost."""
    copy = copies[hit]
    root = storage.lab.disk_root(copy.node)
    _, _, mounted = root.partition("/root")
    if storage.lab.node_exec(copy.machine, ["stat", "--file-system", "--format=%T", mounted]) == "xfs\n":
        shut_down(root)  # xfs meets an error by failing all I/O
    else:
        storage.lab.node_exec(copy.machine, ["mount", "-o", "remount,abort", mounted])
    try:
        yield
    finally:
        with without_power(storage.lab, [copy.machine], soft=True):
            pass


@contextmanager
def without_pod(storage: Storage, copies: Sequence[Copy], hit: int) -> Iterator[None]:
    storage.lab.kubectl("delete", "pod", copies[hit].pod, "--wait=false")
    yield


@contextmanager
def drained(storage: Storage, copies: Sequence[Copy], hit: int) -> Iterator[None]:
    """Evicts only the gluster pods from the machine. Pods that use the volume stay."""
    machine = f"kn{copies[hit].machine}"
    try:
        storage.lab.kubectl(
            *("drain", machine, f"--pod-selector={NODE_LABEL}", "--ignore-daemonsets", "--force"),
            *("--delete-emptydir-data", "--timeout=120s"),
        )
        yield
    finally:
        wait_for(f"{machine} takes pods", lambda: _uncordoned(storage.lab, machine), 120)


def _uncordoned(lab: Lab, machine: str) -> bool:
    """Tries to uncordon the machine. The API server may be paused at the moment."""
    return holds(lambda: bool(lab.kubectl("uncordon", machine)))


def silences(name: str) -> MachineDeed:
    """Returns a fault that pauses a program of the control plane."""

    @contextmanager
    def deed(lab: Lab, _: int) -> Iterator[None]:
        program = Program(lab.registry, name)
        program.pause()
        try:
            yield
        finally:
            program.resume()

    return deed


def _on_machine(deed: MachineDeed) -> Deed:
    return lambda storage, copies, hit: deed(storage.lab, copies[hit].machine)


OF_SET: dict[str, Deed] = {
    "power of a copy": _on_machine(lambda lab, machine: without_power(lab, [machine])),
    "power of a copy, soft": _on_machine(lambda lab, machine: without_power(lab, [machine], soft=True)),
    "power of the set": lambda storage, copies, _: without_power(storage.lab, [c.machine for c in copies]),
    "network of a copy": _on_machine(without_network),
    "network of a copy, one way": _on_machine(degradations.dropping),
    "packets lost": _on_machine(
        lambda lab, machine: degradations.dropping(lab, machine, *degradations.ONE_IN_TEN)
    ),
    "packets delayed": _on_machine(degradations.delaying),
    "clock of a copy ahead": _on_machine(steps_clock(45)),
    "clock of a copy behind": _on_machine(steps_clock(-600)),
    "disk lost": without_disk,
    "disk hangs": degradations.hung_disk,
    "disk full": degradations.full_disk,
    "disk read-only": read_only_disk,
    flips.ON_BRICK: partial(flips.flipped, on_image=False),
    flips.ON_IMAGE: partial(flips.flipped, on_image=True),
    "brick killed": _on_machine(kills(BRICK)),
    "brick stopped": _on_machine(stops(BRICK)),
    "pod deleted": without_pod,
    "machine drained": drained,
    "reboot of a copy": _on_machine(reboots(graceful=False)),
    "reboot of a copy, graceful": _on_machine(reboots(graceful=True)),
}
ENDS_PODS = "reboot of a client, graceful"
OF_MACHINE: dict[str, MachineDeed] = {
    "client killed": kills(CLIENT),
    "client stopped": stops(CLIENT),
    "client handed over": handed_over,
    "clock of a client ahead": steps_clock(600),
    "clock of a client behind": steps_clock(-45),
    "plugin killed": kills(PLUGIN),
    "plugin stopped": stops(PLUGIN),
    "power of a client": lambda lab, machine: without_power(lab, [machine]),
    "reboot of a client": reboots(graceful=False),
    ENDS_PODS: reboots(graceful=True),
    "API silent": silences(API_SERVER),
    "DNS silent": silences(DNS),
    "glusterd killed": kills(GLUSTERD),
    "glusterd stopped": stops(GLUSTERD),
    "heal daemon killed": kills(HEALER),
    "heal daemon stopped": stops(HEALER),
    "sidecar killed": kills(SIDECAR),
    "sidecar stopped": stops(SIDECAR),
    "kubelet killed": kills(KUBELET),
    "kubelet stopped": stops(KUBELET),
    "containerd killed": kills(CONTAINERD),
    "containerd stopped": stops(CONTAINERD),
}
BLACKOUT = "power of all machines"
IN_SHRINK, IN_GROWTH = "power of a set, in a shrink", "power of a set, in a growth"
ENDS = {
    BLACKOUT: End.SET,
    IN_SHRINK: End.SET,
    IN_GROWTH: End.SET,
    "power of a copy": End.COPY,
    "disk read-only": End.COPY,
    "power of the set": End.SET,
    "client killed": End.CLIENT,
    "power of a client": End.CLIENT,
}
"""Faults that lose data that was only in memory. A reboot must lose nothing."""


def end_all(lab: Lab) -> None:
    """Ends all faults, including those whose cleanup failed. Raises LabError."""
    for name in (API_SERVER, DNS):
        if Program(lab.registry, name).paused():
            Program(lab.registry, name).resume()
    degradations.end_all(lab)
    for node in lab.nodes():
        lab.power_on(node.number)
        lab.mend(node.number)
        lab.set_clock(node.number, 0)
        with suppress(LabError):  # signals all processes of the machine except the shell itself
            lab.node_exec(node.number, ["sh", "-c", "kill -CONT -1"])
