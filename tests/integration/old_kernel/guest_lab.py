"""Runs in a guest: takes one machine of a lab through its life, and prints what it sees as JSON.

The guest is emulated, so there is no control plane: the kubelet runs a static pod.
"""

import json
import sys
from pathlib import Path
from unittest.mock import MagicMock

if __name__ == "__main__":  # not in pytest's search for doctests
    # It needs the packages of .venv, and serves only a cluster.
    sys.modules["lab.csi_images"] = MagicMock()

from lab import cgroups, down, faults, images, machine, network
from lab.node import Node
from lab.paths import Paths
from lab.process import Registry
from lab.run import run
from lab.settings import Settings
from lab.shutdown import STOP_SECONDS, shut_down
from lab.supply import Supply
from lab.waiting import wait_for

HERE = Path(__file__).parent
RESOURCES = {"limits": {"memory": "64Mi", "cpu": "2"}, "requests": {"cpu": "500m"}}
CONTAINER = {"name": "app", "image": images.PAUSE, "resources": RESOURCES}
POD = {
    "apiVersion": "v1",
    "kind": "Pod",
    "metadata": {"name": "limited"},
    "spec": {"hostNetwork": True, "containers": [CONTAINER]},
}
STANDALONE = {
    "staticPodPath": str(HERE / "pod.json"),
    "enableServer": False,
    "tlsCertFile": "",
    "tlsPrivateKeyFile": "",
    "authentication": {"webhook": {"enabled": False}},
    "authorization": {"mode": "AlwaysAllow"},
}


def prepare(node):
    unused = dict.fromkeys(("etcd", "pulumi", "image_archive"), HERE / "unused")
    programs = {name: HERE / name for name in ("kube", "template", "logind")}
    node.prepare(Supply(**unused, **programs, pause_image=images.PAUSE, cache=HERE))
    (HERE / "pod.json").write_text(json.dumps(POD))
    kubelet, init = node.folder / "etc/kubelet.json", node.folder / "etc/init.json"
    kubelet.write_text(json.dumps(json.loads(kubelet.read_text()) | STANDALONE))
    spec = json.loads(init.read_text())
    spec["services"] = [
        service | {"argv": [word for word in service["argv"] if not word.startswith("--kubeconfig")]}
        for service in spec["services"]
        if service["name"] not in ("kube-proxy", "pd-csi")
    ]
    init.write_text(json.dumps(spec))


def boot(node):
    """Returns once the pod runs."""
    faults.power_on(node)
    (group,) = cgroups.of_node(node.paths.id, node.number)

    def limited():
        assert node.init(), node.registry.last_words(node.name)
        try:
            return [
                {name: (container / name).read_text().strip() for name in ("memory.max", "cpu.max")}
                for container in group.glob(f"{images.NAMESPACE}/*/")
                if (container / "memory.max").read_text() != "max\n"
                and [Path(f"/proc/{pid}/comm").read_text() for pid in cgroups.pids(container)] == ["pause\n"]
            ]
        except OSError:  # runc is still at work
            return []

    wait_for("the pod runs", limited, 900, lambda: node.registry.last_words(f"{node.name}-kubelet"))
    return {"limits": limited(), "id": run([*node.entry(), "cat", "/proc/sys/kernel/random/boot_id"])}


def main():
    machine.ensure(lambda line: None)
    paths = Paths.of(HERE / "state")
    paths.make()
    registry = Registry(paths.processes, paths.logs, paths.id)
    node = Node(1, paths, Settings(nodes=1), network.Network(paths, 1), registry)
    node.network.ensure_hub(network.choose_link(paths.id))
    prepare(node)
    boots = [boot(node)]
    shut_down(node, graceful=False, seconds=STOP_SECONDS)
    boots.append(boot(node))
    down.down(paths)
    print(json.dumps({"v2": cgroups.PURE, "boots": boots, "left": down.leftovers(paths)}))


if __name__ == "__main__":
    main()
