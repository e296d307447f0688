"""The loss of all disks of a replica set."""

from tests.e2e.harness import wait_for


def lose(stack, *nodes):
    machines = [stack.machine(stack.pod(node)) for node in nodes]
    for machine in machines:
        stack.lab.power_off(machine)
    for node in nodes:
        stack.lab.lose_disk(node)
    for machine in machines:
        stack.lab.power_on(machine)
    wait_for("status calls it lost", lambda: stack.status()["lost"])
