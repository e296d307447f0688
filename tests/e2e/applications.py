"""Applications that run through maintenance, in pods without mount propagation."""

from contextlib import ExitStack, contextmanager
from dataclasses import dataclass

from lab.images import NAMESPACE, PRODUCT
from tests.e2e.claims import Team, claim
from tests.e2e.harness import wait_for
from tests.sharing.remote import Remote, numbered_lines

CLIENTS = "name=gluster-client"


@dataclass
class Applications:
    """A lock holder on one machine, and its rival and a lister on another."""

    team: Team
    holder: Remote
    other: Remote

    def hold_lock(self, name):
        self.holder.run("lock_holder", name, 0.5)
        self.other.run("rival", name, 0.5)

    def check(self):
        assert self.holder.errors() + self.other.errors() == ""


@contextmanager
def applications(team, machines, size="64Mi"):
    """Their files are in a `subPath`. A restart of a container would end them."""
    team.apply(claim("files", size))
    lab = team.stack.lab
    kubectl = [str(lab.paths.bin / "kubectl"), "--kubeconfig", lab.environment()["KUBECONFIG"]]
    with ExitStack() as stack:
        remotes = []
        for name, machine in zip(("holder", "other"), machines, strict=True):
            team.run(name, "files", machine=machine, mount={"subPath": "below"})
            remotes.append(Remote([*kubectl, "-n", team.namespace, "exec", "-i", name, "--"], "/files"))
            stack.callback(remotes[-1].stop)
        running = Applications(team, *remotes)
        running.hold_lock("locked")
        running.other.create_many("many", 200)
        running.other.run("lister", "many", 0.5)
        yield running
        running.check()
        running.other.finish()
        for name, run in running.holder.finish().items():
            assert running.other.read(name.split()[1]) == numbered_lines(run)
            print(f"{name}: {run['steps']} writes, the longest {run['longest']:.1f} s")


def upgrade(stack, image):
    """Rolls out the product's image under that name, and waits until all clients have followed the nodes."""
    old_pods = set(stack.pods(CLIENTS))
    for machine in stack.lab.ready() if image != PRODUCT else ():
        names = (PRODUCT, f"docker.io/library/{image}")
        stack.lab.node_exec(machine, ["ctr", "--namespace", NAMESPACE, "images", "tag", "--force", *names])
    stack.set(image=image)
    stack.up()
    wait_for("the old client pods are gone", lambda: old_pods.isdisjoint(stack.pods(CLIENTS)))
