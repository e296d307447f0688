"""Applications that run through maintenance, in pods without mount propagation."""

from contextlib import ExitStack, contextmanager
from dataclasses import dataclass

from lab.addresses import node_name
from lab.images import NAMESPACE, PRODUCT
from tests.e2e.claims.teams import Team, claim, pod
from tests.e2e.full_machines import full
from tests.e2e.harness import wait_for
from tests.sharing.remote import Remote, numbered_lines

CLIENTS = "name=gluster-client"
CLIENT_MILLICORES = 50
SETTINGS = {
    "apiVersion": "v1",
    "kind": "ConfigMap",
    "metadata": {"name": "settings"},
    "data": {"app.conf": "set\n"},
}


def with_settings(manifest):
    """Mounts a ConfigMap inside the pod's PVC, as charts do: as a folder, and its file by `subPath`."""
    manifest["spec"]["volumes"].append({"name": "settings", "configMap": {"name": "settings"}})
    manifest["spec"]["containers"][0]["volumeMounts"] += [
        {"name": "settings", "mountPath": "/files/etc/conf.d"},
        {"name": "settings", "mountPath": "/files/app.conf", "subPath": "app.conf"},
    ]
    return manifest


def check_settings(team, name):
    assert team.shell(name, "cat /files/app.conf /files/etc/conf.d/app.conf").split() == ["set", "set"]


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
        for name in ("holder", "other"):
            check_settings(self.team, name)


@contextmanager
def applications(team, machines, size="64Mi", fills=True, **fields):
    """Their files are in a `subPath`. A restart of a container would end them. With `fills`, their machines
    have room for a new client, and for nothing else."""
    team.apply(claim("files", size, **fields), SETTINGS)
    lab = team.stack.lab
    kubectl = [str(lab.paths.bin / "kubectl"), "--kubeconfig", lab.environment()["KUBECONFIG"]]
    with ExitStack() as stack:
        remotes = []
        for name, machine in zip(("holder", "other"), machines, strict=True):
            team.apply(with_settings(pod(name, "files", machine=machine, mount={"subPath": "below"})))
            if fills:
                # A new image also replaces the sample app, which could take the client's room.
                team.kubectl("cordon", node_name(machine))
                stack.callback(team.kubectl, "uncordon", node_name(machine))
                stack.enter_context(full(team.stack, machine, spare_millicores=CLIENT_MILLICORES))
            team.kubectl("wait", "--for=condition=Ready", f"pod/{name}", "--timeout=300s")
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
